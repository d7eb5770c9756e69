---- MODULE Community ----
\* Each operator of the built-in modules, with the values that TLC prints for it. Checking this module with TLC needs a build from
\* 2026, and the community modules in CLASSPATH.
EXTENDS Integers, Sequences, TLC, TLCExt, SequencesExt, FiniteSetsExt, BagsExt, Bitwise, Graphs
CONSTANTS M1, M2
U == INSTANCE UndirectedGraphs

IsEven(number) == number % 2 = 0
Square(number) == number * number
Digits(high, low) == 10 * high + low
Follows(one, two) == one + 1 = two
ByParity(one, two) == one % 2 < two % 2
ByParityOrTie(one, two) == one % 2 <= two % 2
Pairs(Holds(_, _)) == [one, two \in 1..3 |-> Holds(one, two)]
Related(table) == {pair \in DOMAIN table : table[pair]}
OnThreeNodes(edges) == [node |-> 1..3, edge |-> edges]
Fruit == <<"pear", "fig", "plum", [zed |-> 0, yak |-> 0]>>

\* SequencesExt
ASSUME ToSet(<<3, 1, 2, 1, 2>>) = {1, 2, 3}
ASSUME ToSet(<<>>) = {}
ASSUME ToBag(<<3, 1>>) = (1 :> 1 @@ 3 :> 1)
ASSUME ToBag(<<>>) = <<>>
ASSUME SetToSeq([zed : {1, 2}, yak : {3, 4}]) = <<[zed |-> 1, yak |-> 3], [zed |-> 1, yak |-> 4], [zed |-> 2, yak |-> 3], [zed |-> 2, yak |-> 4]>>
ASSUME SetToSeq({}) = <<>>
ASSUME SetToSeqs({3, 1, 2}) = {<<1, 2, 3>>, <<1, 3, 2>>, <<2, 1, 3>>, <<2, 3, 1>>, <<3, 1, 2>>, <<3, 2, 1>>}
ASSUME SetToSeqs({}) = {<<>>}
ASSUME SetToSortSeq({3, 1, 2}, ByParityOrTie) = <<2, 3, 1>>
ASSUME SetToSortSeq({}, ByParityOrTie) = <<>>
ASSUME SetToAllKPermutations({3, 1}) = {<<>>, <<1>>, <<3>>, <<1, 3>>, <<3, 1>>}
ASSUME SetToAllKPermutations({}) = {<<>>}
ASSUME TupleOf({3, 1, 2}, 2) = {<<1, 1>>, <<1, 2>>, <<1, 3>>, <<2, 1>>, <<2, 2>>, <<2, 3>>, <<3, 1>>, <<3, 2>>, <<3, 3>>}
ASSUME TupleOf({}, 2) = {}
ASSUME SeqOf({3, 1, 2}, 2) = {<<>>, <<1>>, <<2>>, <<3>>, <<1, 1>>, <<1, 2>>, <<1, 3>>, <<2, 1>>, <<2, 2>>, <<2, 3>>, <<3, 1>>, <<3, 2>>, <<3, 3>>}
ASSUME SeqOf({}, 2) = {<<>>}
ASSUME BoundedSeq({3, 1, 2}, 1) = {<<>>, <<1>>, <<2>>, <<3>>}
ASSUME BoundedSeq({}, 1) = {<<>>}
ASSUME Contains(<<3, 1, 2, 1, 2>>, 5) = FALSE
ASSUME Contains(<<3, 1, 2, 1, 2>>, 3) = TRUE
ASSUME IsSorted(<<3, 1, 2, 1, 2>>, Follows) = FALSE
ASSUME IsSorted(<<1, 2>>, Follows) = TRUE
ASSUME Reverse(<<3, 1, 2, 1, 2>>) = <<2, 1, 2, 1, 3>>
ASSUME Reverse(<<>>) = <<>>
ASSUME Remove(<<3, 1, 2, 1, 2>>, 5) = <<3, 1, 2, 1, 2>>
ASSUME Remove(<<1, 1, 1>>, 1) = <<>>
ASSUME ReplaceAll(<<3, 1, 2, 1, 2>>, 3, 9) = <<9, 1, 2, 1, 2>>
ASSUME ReplaceAll(<<>>, 5, 9) = <<>>
ASSUME SelectInSeq(<<3, 1, 2, 1, 2>>, IsEven) = 3
ASSUME SelectInSeq(<<1, 1, 1>>, IsEven) = 0
ASSUME SelectInSubSeq(<<3, 1, 2, 1, 2>>, 5, 5, IsEven) = 5
ASSUME SelectInSubSeq(<<3, 1, 2, 1, 2>>, 5, 3, IsEven) = 0
ASSUME SelectLastInSeq(<<3, 1, 2, 1, 2>>, IsEven) = 5
ASSUME SelectLastInSeq(<<1, 1, 1>>, IsEven) = 0
ASSUME SelectLastInSubSeq(<<3, 1, 2, 1, 2>>, 5, 5, IsEven) = 5
ASSUME SelectLastInSubSeq(<<3, 1, 2, 1, 2>>, 5, 3, IsEven) = 0
ASSUME InsertAt(<<3, 1, 2, 1, 2>>, 5, 9) = <<3, 1, 2, 1, 9, 2>>
ASSUME InsertAt(<<>>, 1, 9) = <<9>>
ASSUME ReplaceAt(<<3, 1, 2, 1, 2>>, 5, 9) = <<3, 1, 2, 1, 9>>
ASSUME ReplaceAt(<<>>, 5, 9) = <<>>
ASSUME RemoveAt(<<3, 1, 2, 1, 2>>, 0) = <<3, 1, 2, 1, 2>>
ASSUME RemoveAt(<<2>>, 1) = <<>>
ASSUME RemoveFirst(<<3, 1, 2, 1, 2>>, 5) = <<3, 1, 2, 1, 2>>
ASSUME RemoveFirst(<<2>>, 2) = <<>>
ASSUME RemoveFirstMatch(<<3, 1, 2, 1, 2>>, IsEven) = <<3, 1, 1, 2>>
ASSUME RemoveFirstMatch(<<2>>, IsEven) = <<>>
ASSUME Cons(9, <<3, 1, 2, 1, 2>>) = <<9, 3, 1, 2, 1, 2>>
ASSUME Cons(9, <<>>) = <<9>>
ASSUME Snoc(9, <<3, 1, 2, 1, 2>>) = <<3, 1, 2, 1, 2, 9>>
ASSUME Snoc(9, <<>>) = <<9>>
ASSUME Front(<<3, 1, 2, 1, 2>>) = <<3, 1, 2, 1>>
ASSUME Front(<<2>>) = <<>>
ASSUME Last(<<1, 1, 1>>) = 1
ASSUME Last(<<3, 1, 2, 1, 2>>) = 2
ASSUME IsPrefix(<<1, 1, 1>>, <<3, 1, 2, 1, 2>>) = FALSE
ASSUME IsPrefix(<<3, 1, 2, 1, 2>>, <<3, 1, 2, 1, 2>>) = TRUE
ASSUME IsPrefix("aaa", "abab") = FALSE
ASSUME IsPrefix("abab", "abab") = TRUE
ASSUME IsStrictPrefix(<<3, 1, 2, 1, 2>>, <<3, 1, 2, 1, 2>>) = FALSE
ASSUME IsStrictPrefix(<<3, 1>>, <<3, 1, 2, 1, 2>>) = TRUE
ASSUME IsSuffix(<<1, 1, 1>>, <<3, 1, 2, 1, 2>>) = FALSE
ASSUME IsSuffix(<<3, 1, 2, 1, 2>>, <<3, 1, 2, 1, 2>>) = TRUE
ASSUME IsStrictSuffix(<<3, 1, 2, 1, 2>>, <<3, 1, 2, 1, 2>>) = FALSE
ASSUME IsStrictSuffix(<<1, 2>>, <<3, 1, 2, 1, 2>>) = TRUE
ASSUME Prefixes(<<3, 1, 2, 1, 2>>) = {<<>>, <<3>>, <<3, 1>>, <<3, 1, 2>>, <<3, 1, 2, 1>>, <<3, 1, 2, 1, 2>>}
ASSUME Prefixes(<<>>) = {<<>>}
ASSUME CommonPrefixes({<<1, 2, 3>>, <<1, 2, 4>>}) = {<<>>, <<1>>, <<1, 2>>}
ASSUME CommonPrefixes({}) = {}
ASSUME LongestCommonPrefix({<<1, 2, 3>>, <<1, 2, 4>>}) = <<1, 2>>
ASSUME LongestCommonPrefix({<<1>>, <<2>>}) = <<>>
ASSUME Suffixes(<<3, 1, 2, 1, 2>>) = {<<>>, <<2>>, <<1, 2>>, <<2, 1, 2>>, <<1, 2, 1, 2>>, <<3, 1, 2, 1, 2>>}
ASSUME Suffixes(<<>>) = {<<>>}
ASSUME SeqMod(5, 5) = 5
ASSUME SeqMod(5, 2) = 1
ASSUME FoldSeq(Snoc, <<>>, <<3, 1, 2, 1, 2>>) = <<3, 1, 2, 1, 2>>
ASSUME FoldSeq(Snoc, <<>>, <<>>) = <<>>
ASSUME FoldLeft(Digits, 7, <<3, 1, 2, 1, 2>>) = 731212
ASSUME FoldLeft(Digits, 7, <<>>) = 7
ASSUME FoldRight(Snoc, <<3, 1, 2, 1, 2>>, <<>>) = <<2, 1, 2, 1, 3>>
ASSUME FoldRight(Snoc, <<>>, <<>>) = <<>>
ASSUME FoldLeftDomain(Digits, 7, <<3, 1, 2, 1, 2>>) = 712345
ASSUME FoldLeftDomain(Digits, 7, <<>>) = 7
ASSUME FoldRightDomain(Snoc, <<3, 1, 2, 1, 2>>, <<>>) = <<5, 4, 3, 2, 1>>
ASSUME FoldRightDomain(Snoc, <<>>, <<>>) = <<>>
ASSUME FlattenSeq(<< <<1>>, <<>>, <<2, 3>> >>) = <<1, 2, 3>>
ASSUME FlattenSeq(<<>>) = <<>>
ASSUME Zip(<<3, 1, 2, 1, 2>>, <<3, 1, 2, 1, 2>>) = <<<<3, 3>>, <<1, 1>>, <<2, 2>>, <<1, 1>>, <<2, 2>>>>
ASSUME Zip(<<3, 1, 2, 1, 2>>, <<>>) = <<>>
ASSUME Interleave(<<3, 1, 2, 1, 2>>, <<3, 1, 2, 1, 2>>) = <<<<3>>, <<3>>, <<1>>, <<1>>, <<2>>, <<2>>, <<1>>, <<1>>, <<2>>, <<2>>>>
ASSUME Interleave(<<>>, <<>>) = <<<<>>, <<>>>>
ASSUME SubSeqs(<<1, 2, 1>>) = {<<>>, <<1>>, <<2>>, <<1, 2>>, <<2, 1>>, <<1, 2, 1>>}
ASSUME SubSeqs(<<>>) = {<<>>}
ASSUME AllSubSeqs(<<1, 2, 1>>) = {<<>>, <<1>>, <<2>>, <<1, 1>>, <<1, 2>>, <<2, 1>>, <<1, 2, 1>>}
ASSUME AllSubSeqs(<<>>) = {<<>>}
ASSUME IndexFirstSubSeq(<<1, 2>>, <<3, 1, 2, 1, 2>>) = 2
ASSUME IndexFirstSubSeq(<<1, 1, 1>>, <<1, 1, 1>>) = 1
ASSUME ReplaceSubSeqAt(5, <<9>>, <<>>, <<3, 1, 2, 1, 2>>) = <<3, 1, 2, 1, 9, 2>>
ASSUME ReplaceSubSeqAt(1, <<9>>, <<1, 1, 1>>, <<1, 1, 1>>) = <<9>>
ASSUME ReplaceFirstSubSeq(<<9>>, <<>>, <<3, 1, 2, 1, 2>>) = <<9, 3, 1, 2, 1, 2>>
ASSUME ReplaceFirstSubSeq(<<9>>, <<1, 1, 1>>, <<>>) = <<>>
ASSUME ReplaceFirstSubSeq("x", "", "abab") = "xabab"
ASSUME ReplaceFirstSubSeq("x", "abab", "") = ""
ASSUME ReplaceAllSubSeqs(<<9>>, <<>>, <<1, 1, 1>>) = <<9, 1, 9, 1, 9, 1>>
ASSUME ReplaceAllSubSeqs(<<9>>, <<1, 1, 1>>, <<>>) = <<>>
ASSUME ReplaceAllSubSeqs("x", "", "abab") = "xaxbxaxb"
ASSUME ReplaceAllSubSeqs("x", "abab", "") = ""

\* FiniteSetsExt
ASSUME FoldSet(Snoc, <<>>, {}) = <<>>
ASSUME FoldSet(Snoc, <<>>, {M2, M1}) = <<M1, M2>>
ASSUME FoldSet(Snoc, <<>>, {3, 1, 2}) = <<1, 2, 3>>
ASSUME FoldSet(Snoc, <<>>, (2..3) \cup (0..1)) = <<0, 1, 2, 3>>
ASSUME FoldSet(Snoc, <<>>, BOOLEAN) = <<FALSE, TRUE>>
ASSUME FoldSet(Snoc, <<>>, {{2}, {1, 3}, {}}) = <<{}, {2}, {1, 3}>>
ASSUME FoldSet(Snoc, <<>>, {"pear", "fig", "plum"}) = <<"pear", "fig", "plum">>
ASSUME FoldSet(Snoc, <<>>, {<<2>>, <<1, 1>>, <<>>}) = <<<<>>, <<2>>, <<1, 1>>>>
ASSUME FoldSet(Snoc, <<>>, {2, 1} \X {4, 3}) = <<<<1, 3>>, <<1, 4>>, <<2, 3>>, <<2, 4>>>>
ASSUME FoldSet(Snoc, <<>>, [{1, 2} -> {4, 3}]) = <<<<3, 3>>, <<3, 4>>, <<4, 3>>, <<4, 4>>>>
ASSUME FoldSet(Snoc, <<>>, {[zed |-> 1, yak |-> 2], [zed |-> 2, yak |-> 1]}) = <<[zed |-> 1, yak |-> 2], [zed |-> 2, yak |-> 1]>>
ASSUME FoldSet(Snoc, <<>>, SUBSET {2, 1, 3}) = <<{}, {1}, {2}, {3}, {1, 2}, {1, 3}, {2, 3}, {1, 2, 3}>>
ASSUME FoldSet(Snoc, <<>>, [zed : {1, 2}, yak : {3, 4}]) = <<[zed |-> 1, yak |-> 3], [zed |-> 1, yak |-> 4], [zed |-> 2, yak |-> 3], [zed |-> 2, yak |-> 4]>>
ASSUME SumSet({3, 1, 2}) = 6
ASSUME SumSet({}) = 0
ASSUME ProductSet({3, 1, 2}) = 6
ASSUME ProductSet({}) = 1
ASSUME ReduceSet(Snoc, {3, 1, 2}, <<>>) = <<1, 2, 3>>
ASSUME ReduceSet(Snoc, {}, <<>>) = <<>>
ASSUME MapThenSumSet(Square, {3, 1, 2}) = 14
ASSUME MapThenSumSet(Square, {}) = 0
ASSUME FlattenSet({{1, 2}, {2, 3}}) = {1, 2, 3}
ASSUME FlattenSet({{}}) = {}
ASSUME SymDiff({3, 1, 2}, {}) = {1, 2, 3}
ASSUME SymDiff({3, 1, 2}, {3, 1, 2}) = {}
ASSUME Quantify({3, 1, 2}, IsEven) = 1
ASSUME Quantify({3, 1}, IsEven) = 0
ASSUME kSubset(2, {3, 1, 2}) = {{1, 2}, {1, 3}, {2, 3}}
ASSUME kSubset(5, {3, 1, 2}) = {}
ASSUME Max({3, 1, 2}) = 3
ASSUME Max({2}) = 2
ASSUME Min({3, 1, 2}) = 1
ASSUME Min({2}) = 2
ASSUME Choices({{1, 2}, {2, 3}}) = {{2}, {1, 2}, {1, 3}, {2, 3}}
ASSUME Choices({{}}) = {}
ASSUME ChooseUnique({3, 1, 2}, IsEven) = 2

\* Folds
ASSUME MapThenFoldSet(Snoc, <<>>, Square, Min, {3, 1, 2}) = <<9, 4, 1>>
ASSUME MapThenFoldSet(Snoc, <<>>, Square, Min, {}) = <<>>

\* Functions
ASSUME Restrict(<<3, 1, 2>>, {3, 1}) = (1 :> 3 @@ 3 :> 2)
ASSUME Restrict([zed |-> 1, yak |-> 2], {}) = <<>>
ASSUME RestrictDomain((3 :> 1 @@ 2 :> 5), IsEven) = (2 :> 5)
ASSUME RestrictDomain(<<>>, IsEven) = <<>>
ASSUME RestrictValues([zed |-> 1, yak |-> 2], IsEven) = [yak |-> 2]
ASSUME RestrictValues((3 :> 1 @@ 2 :> 5), IsEven) = <<>>
ASSUME IsRestriction((3 :> 1 @@ 2 :> 5), <<3, 1, 2>>) = FALSE
ASSUME IsRestriction([zed |-> 1, yak |-> 2], [zed |-> 1, yak |-> 2]) = TRUE
ASSUME Range(<<3, 1, 2>>) = {1, 2, 3}
ASSUME Range(<<>>) = {}
ASSUME Pointwise([zed |-> 1, yak |-> 2], [zed |-> 1, yak |-> 2], Digits) = [zed |-> 11, yak |-> 22]
ASSUME Pointwise(<<>>, [zed |-> 1, yak |-> 2], Digits) = <<>>
ASSUME Inverse(<<3, 1, 2>>, {3, 1, 2}, {3, 1}) = (1 :> 2 @@ 3 :> 1)
ASSUME Inverse([zed |-> 1, yak |-> 2], {3, 1, 2}, {}) = <<>>
ASSUME AntiFunction((3 :> 1 @@ 2 :> 5)) = (1 :> 3 @@ 5 :> 2)
ASSUME AntiFunction(<<>>) = <<>>
ASSUME IsInjective(<<1, 1>>) = FALSE
ASSUME IsInjective((3 :> 1 @@ 2 :> 5)) = TRUE
ASSUME Injection({3, 1}, {3, 1, 2}) = {(1 :> 1 @@ 3 :> 2), (1 :> 1 @@ 3 :> 3), (1 :> 2 @@ 3 :> 1), (1 :> 2 @@ 3 :> 3), (1 :> 3 @@ 3 :> 1), (1 :> 3 @@ 3 :> 2)}
ASSUME Injection({3, 1, 2}, {3, 1}) = {}
ASSUME Surjection({3, 1, 2}, {3, 1, 2}) = {<<1, 2, 3>>, <<1, 3, 2>>, <<2, 1, 3>>, <<2, 3, 1>>, <<3, 1, 2>>, <<3, 2, 1>>}
ASSUME Surjection({3, 1}, {3, 1, 2}) = {}
ASSUME Bijection({3, 1, 2}, {3, 1, 2}) = {<<1, 2, 3>>, <<1, 3, 2>>, <<2, 1, 3>>, <<2, 3, 1>>, <<3, 1, 2>>, <<3, 2, 1>>}
ASSUME Bijection({3, 1, 2}, {3, 1}) = {}
ASSUME ExistsInjection({3, 1, 2}, {3, 1}) = FALSE
ASSUME ExistsInjection({3, 1, 2}, {3, 1, 2}) = TRUE
ASSUME ExistsSurjection({3, 1}, {3, 1, 2}) = FALSE
ASSUME ExistsSurjection({3, 1, 2}, {3, 1, 2}) = TRUE
ASSUME ExistsBijection({3, 1, 2}, {3, 1}) = FALSE
ASSUME ExistsBijection({3, 1, 2}, {3, 1, 2}) = TRUE
ASSUME FoldFunctionOnSet(Snoc, <<>>, <<3, 1, 2>>, {3, 1, 2}) = <<3, 1, 2>>
ASSUME FoldFunctionOnSet(Snoc, <<>>, [zed |-> 1, yak |-> 2], {}) = <<>>
ASSUME FoldFunction(Snoc, <<>>, <<3, 1, 2>>) = <<3, 1, 2>>
ASSUME FoldFunction(Snoc, <<>>, <<>>) = <<>>
ASSUME SumFunctionOnSet(<<3, 1, 2>>, {3, 1, 2}) = 6
ASSUME SumFunctionOnSet([zed |-> 1, yak |-> 2], {}) = 0
ASSUME SumFunction([zed |-> 1, yak |-> 2]) = 3
ASSUME SumFunction(<<>>) = 0

\* BagsExt
ASSUME BagAdd((2 :> 3 @@ 5 :> 1), 3) = (2 :> 3 @@ 3 :> 1 @@ 5 :> 1)
ASSUME BagAdd(<<>>, 1) = <<1>>
ASSUME BagRemove((2 :> 3 @@ 5 :> 1), 2) = (2 :> 2 @@ 5 :> 1)
ASSUME BagRemove(<<>>, 5) = <<>>
ASSUME BagRemoveAll((2 :> 3 @@ 5 :> 1), 3) = (2 :> 3 @@ 5 :> 1)
ASSUME BagRemoveAll(<<>>, 5) = <<>>
ASSUME MapThenFoldBag(Digits, 1, Square, Max, (2 :> 3 @@ 5 :> 1)) = 14791
ASSUME MapThenFoldBag(Digits, 1, Square, Max, <<>>) = 1
ASSUME FoldBag(Digits, 7, (2 :> 3 @@ 5 :> 1)) = 72225
ASSUME FoldBag(Digits, 7, <<>>) = 7
ASSUME SumBag((2 :> 3 @@ 5 :> 1)) = 11
ASSUME SumBag(<<>>) = 0
ASSUME ProductBag((2 :> 3 @@ 5 :> 1)) = 40
ASSUME ProductBag(<<>>) = 1

\* Bitwise
ASSUME (2147483647 & (-6)) = 2147483642
ASSUME (2147483647 & 0) = 0
ASSUME (2147483647 | 2147483647) = 2147483647
ASSUME (0 | 0) = 0
ASSUME (2147483647 ^^ (-6)) = -2147483643
ASSUME (2147483647 ^^ 2147483647) = 0
ASSUME Not(12) = 3
ASSUME Not(2147483647) = 0
ASSUME shiftR((-6), 2) = 1073741822
ASSUME shiftR(12, 5) = 0

\* Relation
ASSUME IsReflexive(Pairs(Follows), 1..3) = FALSE
ASSUME IsReflexive(Pairs(<=), 1..3) = TRUE
ASSUME IsReflexiveUnder(Follows, {3, 1, 2}) = FALSE
ASSUME IsReflexiveUnder(<=, {3, 1, 2}) = TRUE
ASSUME IsIrreflexive(Pairs(<=), 1..3) = FALSE
ASSUME IsIrreflexive(Pairs(Follows), 1..3) = TRUE
ASSUME IsIrreflexiveUnder(<=, {3, 1, 2}) = FALSE
ASSUME IsIrreflexiveUnder(Follows, {3, 1, 2}) = TRUE
ASSUME IsSymmetric(Pairs(Follows), 1..3) = FALSE
ASSUME IsSymmetric(Pairs(#), 1..3) = TRUE
ASSUME IsSymmetricUnder(Follows, {3, 1, 2}) = FALSE
ASSUME IsSymmetricUnder(Follows, {3, 1}) = TRUE
ASSUME IsAntiSymmetric(Pairs(#), 1..3) = FALSE
ASSUME IsAntiSymmetric(Pairs(Follows), 1..3) = TRUE
ASSUME IsAntiSymmetricUnder(#, {3, 1, 2}) = FALSE
ASSUME IsAntiSymmetricUnder(Follows, {3, 1, 2}) = TRUE
ASSUME IsAsymmetric(Pairs(<=), 1..3) = FALSE
ASSUME IsAsymmetric(Pairs(Follows), 1..3) = TRUE
ASSUME IsAsymmetricUnder(<=, {3, 1, 2}) = FALSE
ASSUME IsAsymmetricUnder(Follows, {3, 1, 2}) = TRUE
ASSUME IsTransitive(Pairs(Follows), 1..3) = FALSE
ASSUME IsTransitive(Pairs(<=), 1..3) = TRUE
ASSUME IsTransitiveUnder(Follows, {3, 1, 2}) = FALSE
ASSUME IsTransitiveUnder(Follows, {3, 1}) = TRUE
ASSUME IsPartiallyOrdered(Pairs(Follows), 1..3) = FALSE
ASSUME IsPartiallyOrdered(Pairs(<=), 1..3) = TRUE
ASSUME IsPartiallyOrderedUnder(Follows, {3, 1, 2}) = FALSE
ASSUME IsPartiallyOrderedUnder(<=, {3, 1, 2}) = TRUE
ASSUME IsStrictlyPartiallyOrdered(Pairs(Follows), 1..3) = FALSE
ASSUME IsStrictlyPartiallyOrdered(Pairs(<), 1..3) = TRUE
ASSUME IsStrictlyPartiallyOrderedUnder(Follows, {3, 1, 2}) = FALSE
ASSUME IsStrictlyPartiallyOrderedUnder(Follows, {3, 1}) = TRUE
ASSUME IsTotallyOrdered(Pairs(Follows), 1..3) = FALSE
ASSUME IsTotallyOrdered(Pairs(<=), 1..3) = TRUE
ASSUME IsTotallyOrderedUnder(Follows, {3, 1, 2}) = FALSE
ASSUME IsTotallyOrderedUnder(<=, {3, 1, 2}) = TRUE
ASSUME IsStrictlyTotallyOrdered(Pairs(Follows), 1..3) = FALSE
ASSUME IsStrictlyTotallyOrdered(Pairs(<), 1..3) = TRUE
ASSUME IsStrictlyTotallyOrderedUnder(Follows, {3, 1, 2}) = FALSE
ASSUME IsStrictlyTotallyOrderedUnder(Follows, {2}) = TRUE
ASSUME Related(TransitiveClosure(Pairs(#), {3, 1, 2})) = {<<1, 1>>, <<1, 2>>, <<1, 3>>, <<2, 1>>, <<2, 2>>, <<2, 3>>, <<3, 1>>, <<3, 2>>, <<3, 3>>}
ASSUME Related(TransitiveClosure(Pairs(Follows), {3, 1})) = {}
ASSUME Related(ReflexiveTransitiveClosure(Pairs(#), {3, 1, 2})) = {<<1, 1>>, <<1, 2>>, <<1, 3>>, <<2, 1>>, <<2, 2>>, <<2, 3>>, <<3, 1>>, <<3, 2>>, <<3, 3>>}
ASSUME Related(ReflexiveTransitiveClosure(Pairs(Follows), {})) = {}
ASSUME IsConnected(Pairs(Follows), {3, 1, 2}) = FALSE
ASSUME IsConnected(Pairs(Follows), {2}) = TRUE

\* Graphs
ASSUME EmptyGraph = [node |-> {}, edge |-> {}]
ASSUME Graphs({1}) = {[node |-> {1}, edge |-> {}], [node |-> {1}, edge |-> {<<1, 1>>}]}
ASSUME IsDirectedGraph(OnThreeNodes({<<1, 4>>})) = FALSE
ASSUME IsDirectedGraph(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = TRUE
ASSUME DirectedSubgraph([node |-> {1}, edge |-> {<<1, 1>>}]) = {[node |-> {}, edge |-> {}], [node |-> {1}, edge |-> {}], [node |-> {1}, edge |-> {<<1, 1>>}]}
ASSUME DirectedSubgraph(EmptyGraph) = {[node |-> {}, edge |-> {}]}
ASSUME Transpose(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = [node |-> 1..3, edge |-> {<<1, 3>>, <<2, 1>>, <<3, 2>>}]
ASSUME Transpose(EmptyGraph) = [node |-> {}, edge |-> {}]
ASSUME IsUndirectedGraph(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = FALSE
ASSUME IsUndirectedGraph([node |-> {1}, edge |-> {<<1, 1>>}]) = TRUE
ASSUME UndirectedSubgraph([node |-> {1}, edge |-> {<<1, 1>>}]) = {[node |-> {}, edge |-> {}], [node |-> {1}, edge |-> {}], [node |-> {1}, edge |-> {<<1, 1>>}]}
ASSUME UndirectedSubgraph(EmptyGraph) = {[node |-> {}, edge |-> {}]}
ASSUME (<<3, 1, 2, 1, 2>> \in Path(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}))) = FALSE
ASSUME (<<1, 2>> \in Path(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}))) = TRUE
ASSUME SimplePath(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = {<<1>>, <<2>>, <<3>>, <<1, 2>>, <<2, 3>>, <<3, 1>>, <<1, 2, 3>>, <<2, 3, 1>>, <<3, 1, 2>>}
ASSUME SimplePath(EmptyGraph) = {}
ASSUME AreConnectedIn(5, 5, OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = FALSE
ASSUME AreConnectedIn(3, 3, OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = TRUE
ASSUME IsStronglyConnected(OnThreeNodes({<<1, 2>>, <<3, 2>>})) = FALSE
ASSUME IsStronglyConnected(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = TRUE
ASSUME Related(ConnectionsIn(OnThreeNodes({<<1, 2>>, <<2, 3>>}))) = {<<1, 1>>, <<1, 2>>, <<1, 3>>, <<2, 2>>, <<2, 3>>, <<3, 3>>}
ASSUME Related(ConnectionsIn(EmptyGraph)) = {}
ASSUME IsTreeWithRoot(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 5) = FALSE
ASSUME IsTreeWithRoot(OnThreeNodes({<<1, 2>>, <<3, 2>>}), 2) = TRUE
ASSUME GraphUnion(OnThreeNodes({<<1, 2>>, <<3, 2>>}), OnThreeNodes({<<1, 2>>, <<2, 1>>})) = [node |-> {1, 2, 3}, edge |-> {<<1, 2>>, <<2, 1>>, <<3, 2>>}]
ASSUME GraphUnion(EmptyGraph, EmptyGraph) = [node |-> {}, edge |-> {}]
ASSUME IsBipartiteWithPartitions(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), {3, 1, 2}, {3, 1, 2}) = FALSE
ASSUME IsBipartiteWithPartitions(OnThreeNodes({<<1, 2>>, <<3, 2>>}), {3, 1}, {2}) = TRUE
ASSUME HasCycle(OnThreeNodes({<<1, 2>>, <<3, 2>>})) = FALSE
ASSUME HasCycle(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = TRUE
ASSUME IsDag(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = FALSE
ASSUME IsDag(OnThreeNodes({<<1, 2>>, <<3, 2>>})) = TRUE
ASSUME Successors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 2) = {3}
ASSUME Successors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 5) = {}
ASSUME AllSuccessors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), {3, 1, 2}) = {1, 2, 3}
ASSUME AllSuccessors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), {}) = {}
ASSUME Predecessors(OnThreeNodes({<<1, 2>>, <<3, 2>>}), 2) = {1, 3}
ASSUME Predecessors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 5) = {}
ASSUME AllPredecessors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), {3, 1, 2}) = {1, 2, 3}
ASSUME AllPredecessors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), {}) = {}
ASSUME Ancestors(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 3) = {1, 2, 3}
ASSUME Ancestors(OnThreeNodes({<<1, 2>>, <<3, 2>>}), 3) = {}
ASSUME Descendants(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 3) = {1, 2, 3}
ASSUME Descendants(OnThreeNodes({<<1, 2>>, <<3, 2>>}), 2) = {}
ASSUME InDegree(OnThreeNodes({<<1, 2>>, <<3, 2>>}), 2) = 2
ASSUME InDegree(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 5) = 0
ASSUME OutDegree(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 3) = 1
ASSUME OutDegree(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>}), 5) = 0
ASSUME Roots(OnThreeNodes({<<1, 4>>})) = {1, 2, 3}
ASSUME Roots(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = {}
ASSUME Leaves(OnThreeNodes({<<1, 4>>})) = {1, 2, 3}
ASSUME Leaves(OnThreeNodes({<<1, 2>>, <<2, 3>>, <<3, 1>>})) = {}

\* UndirectedGraphs
ASSUME U!UndirectedGraphs({1}) = {[node |-> {1}, edge |-> {}], [node |-> {1}, edge |-> {{1}}]}
ASSUME U!IsUndirectedGraph(OnThreeNodes({{1, 4}})) = FALSE
ASSUME U!IsUndirectedGraph([node |-> {1}, edge |-> {{1}}]) = TRUE
ASSUME U!IsLoopFreeUndirectedGraph([node |-> {1}, edge |-> {{1}}]) = FALSE
ASSUME U!IsLoopFreeUndirectedGraph(OnThreeNodes({{1, 2}, {2, 3}})) = TRUE
ASSUME U!UndirectedSubgraph([node |-> {1}, edge |-> {{1}}]) = {[node |-> {}, edge |-> {}], [node |-> {1}, edge |-> {}], [node |-> {1}, edge |-> {{1}}]}
ASSUME U!UndirectedSubgraph(EmptyGraph) = {[node |-> {}, edge |-> {}]}
ASSUME (<<3, 1, 2, 1, 2>> \in U!Path([node |-> {1}, edge |-> {{1}}])) = FALSE
ASSUME (<<1, 1, 1>> \in U!Path([node |-> {1}, edge |-> {{1}}])) = TRUE
ASSUME U!SimplePath(OnThreeNodes({{1, 2}, {2, 3}})) = {<<1>>, <<2>>, <<3>>, <<1, 2>>, <<2, 1>>, <<2, 3>>, <<3, 2>>, <<1, 2, 3>>, <<3, 2, 1>>}
ASSUME U!SimplePath(EmptyGraph) = {}
ASSUME U!AreConnectedIn(5, 5, [node |-> {1}, edge |-> {{1}}]) = FALSE
ASSUME U!AreConnectedIn(3, 3, OnThreeNodes({{1, 2}, {2, 3}})) = TRUE
ASSUME U!ConnectedComponents(OnThreeNodes({{1, 4}})) = {{1}, {2}, {3}}
ASSUME U!ConnectedComponents(EmptyGraph) = {}
ASSUME U!IsStronglyConnected(OnThreeNodes({{1, 4}})) = FALSE
ASSUME U!IsStronglyConnected([node |-> {1}, edge |-> {{1}}]) = TRUE

\* TLC and its extensions
ASSUME SortSeq(<<3, 1, 2, 1, 2>>, ByParityOrTie) = <<2, 2, 1, 1, 3>>
ASSUME SortSeq(<<>>, ByParityOrTie) = <<>>
ASSUME Permutations({3, 1, 2}) = {<<1, 2, 3>>, <<1, 3, 2>>, <<2, 1, 3>>, <<2, 3, 1>>, <<3, 1, 2>>, <<3, 2, 1>>}
ASSUME Permutations({}) = {<<>>}
ASSUME Len("abab") = 4
ASSUME Len("") = 0
ASSUME SubSeq("abab", 1, 3) = "aba"
ASSUME SubSeq("abab", 5, 3) = ""
ASSUME Tail("abab") = "bab"
ASSUME Tail("a") = ""
ASSUME ToString(1 > 1) = "FALSE"
ASSUME ToString(5 > 1) = "TRUE"
ASSUME AssertEq(5, 3) = FALSE
ASSUME AssertEq(5, 5) = TRUE
ASSUME TLCNoOp(5) = 5
ASSUME TLCNoOp(0) = 0
====
