---- MODULE SequencesExt ----
\* TLC applies Len, SubSeq and \o to strings too, so an operator that uses only these also works on strings.
EXTENDS Sequences, FiniteSetsExt, Bags
LOCAL INSTANCE Primitives

LOCAL Take(items, count) == SubSeq(items, 1, count)
LOCAL Drop(items, count) == SubSeq(items, count + 1, Len(items))
LOCAL Span(first, last) == InAnyOrder(first..last)

Cons(item, items) == <<item>> \o items
Snoc(item, items) == Append(items, item)
Front(items) == Take(items, Len(items) - 1)
Last(items) == items[Len(items)]
Reverse(items) == [index \in 1..Len(items) |-> items[Len(items) + 1 - index]]
Zip(one, other) == [index \in 1..Min({Len(one), Len(other)}) |-> <<one[index], other[index]>>]
SeqMod(number, length) == 1 + ((number - 1) % length)

---- \* These operators convert between sets and sequences.
ToSet(items) == Range(items)
ToBag(items) == [item \in Range(items) |-> Quantify(DOMAIN items, LAMBDA index : items[index] = item)]
SetToSeq(set) == InTlcOrder(set)
SetToSortSeq(set, Precedes(_, _)) == SortElements(set, Precedes)
SetToSeqs(set) == Arrangements(set)
SetToAllKPermutations(set) == UNION {Arrangements(part) : part \in SUBSET set}
TupleOf(set, length) == [1..length -> set]
SeqOf(set, longest) == UNION {TupleOf(set, length) : length \in 0..longest}
BoundedSeq(set, longest) == SeqOf(set, longest)

---- \* These operators fold.
FoldLeft(Combine(_, _), start, items) == FoldItems(Combine, start, items)
FoldRight(Combine(_, _), items, start) == FoldItems(LAMBDA sum, item : Combine(item, sum), start, Reverse(items))
FoldSeq(Combine(_, _), start, items) == FoldFunction(Combine, start, items)
FoldLeftDomain(Combine(_, _), start, items) == FoldLeft(Combine, start, Span(1, Len(items)))
FoldRightDomain(Combine(_, _), items, start) == FoldRight(Combine, Span(1, Len(items)), start)
FlattenSeq(parts) == IF Len(parts) = 0 THEN parts ELSE FoldItems(\o, Head(parts), Tail(parts))

\* As in TLC, each item of the result is wrapped in a sequence of its own.
Interleave(one, other) ==
    CASE Len(one) = 0 /\ Len(other) = 0 -> << <<>>, <<>> >>
      [] Len(one) = Len(other) -> FlattenSeq([index \in 1..Len(one) |-> << <<one[index]>>, <<other[index]>> >>])

---- \* These operators search. An index refers to the whole sequence, and 0 stands for none.
LOCAL Find(items, indices, Fits(_)) ==
    FoldItems(LAMBDA found, index : IF found = 0 /\ Fits(items[index]) THEN index ELSE found, 0, indices)
LOCAL SpanWithin(items, first, last) == Span(first, first + Len(SubSeq(items, first, last)) - 1)

SelectInSubSeq(items, first, last, Fits(_)) == Find(items, SpanWithin(items, first, last), Fits)
SelectLastInSubSeq(items, first, last, Fits(_)) == Find(items, Reverse(SpanWithin(items, first, last)), Fits)
SelectInSeq(items, Fits(_)) == Find(items, Span(1, Len(items)), Fits)
SelectLastInSeq(items, Fits(_)) == Find(items, Reverse(Span(1, Len(items))), Fits)
Contains(items, item) == \E index \in 1..Len(items) : items[index] = item
IsSorted(items, Precedes(_, _)) == \A late \in 2..Len(items) : \A early \in 1..(late - 1) : Precedes(items[early], items[late])

---- \* These operators edit single items.
InsertAt(items, index, item) == Take(items, index - 1) \o <<item>> \o Drop(items, index - 1)
RemoveAt(items, index) == Take(items, index - 1) \o Drop(items, index)
ReplaceAt(items, index, item) == IF index \in DOMAIN items THEN [items EXCEPT ![index] = item] ELSE items
ReplaceAll(items, before, after) == [index \in 1..Len(items) |-> IF items[index] # before THEN items[index] ELSE after]
Remove(items, unwanted) == SelectSeq(items, LAMBDA item : item # unwanted)
RemoveFirstMatch(items, Fits(_)) == RemoveAt(items, SelectInSeq(items, Fits))
RemoveFirst(items, unwanted) == RemoveFirstMatch(items, LAMBDA item : item = unwanted)

---- \* These operators concern prefixes, suffixes and other parts.
LOCAL OccursAt(part, whole, index) ==
    /\ index \in 1..(Len(whole) - Len(part) + 1)
    /\ SubSeq(whole, index, index + Len(part) - 1) = part
LOCAL Occurrences(part, whole) == {index \in 1..(Len(whole) + 1) : OccursAt(part, whole, index)}

IsPrefix(part, whole) == Len(part) <= Len(whole) /\ Take(whole, Len(part)) = part
IsSuffix(part, whole) == OccursAt(part, whole, Len(whole) - Len(part) + 1)
IsStrictPrefix(part, whole) == Len(part) < Len(whole) /\ IsPrefix(part, whole)
IsStrictSuffix(part, whole) == Len(part) < Len(whole) /\ IsSuffix(part, whole)
Prefixes(items) == {Take(items, count) : count \in 0..Len(items)}
Suffixes(items) == {Drop(items, count) : count \in 0..Len(items)}
SubSeqs(items) == UNION {Prefixes(suffix) : suffix \in Suffixes(items)}
AllSubSeqs(items) == FoldItems(LAMBDA all, item : all \cup {Append(some, item) : some \in all}, {<<>>}, items)

LongestCommonPrefix(all) ==
    LET one == Head(InAnyOrder(all))
    IN  Take(one, Max({count \in 0..Len(one) : \A other \in all : IsPrefix(Take(one, count), other)}))
CommonPrefixes(all) == IF all = {} THEN {} ELSE Prefixes(LongestCommonPrefix(all))

IndexFirstSubSeq(part, whole) == Min(Occurrences(part, whole))
ReplaceSubSeqAt(index, after, before, whole) == Take(whole, index - 1) \o after \o Drop(whole, index + Len(before) - 1)
ReplaceFirstSubSeq(after, before, whole) ==
    IF Occurrences(before, whole) = {} THEN whole ELSE ReplaceSubSeqAt(IndexFirstSubSeq(before, whole), after, before, whole)

\* The scan goes from the left, and `read` counts the items that it has used up. An empty part occurs before each item.
ReplaceAllSubSeqs(after, before, whole) ==
    LET Scan(done, index) ==
            IF index > done.read /\ OccursAt(before, whole, index)
            THEN [text |-> done.text \o SubSeq(whole, done.read + 1, index - 1) \o after, read |-> index + Len(before) - 1]
            ELSE done
        scanned == FoldItems(Scan, [text |-> Take(whole, 0), read |-> 0], Span(1, Len(whole)))
    IN  IF before = whole THEN after ELSE scanned.text \o Drop(whole, scanned.read)
====
