---- MODULE Choices ----
\* CHOOSE takes the least value in TLC's order, which has the cfg's values, then all names, and then the other strings.
EXTENDS ChoicesNamed, Naturals
CONSTANTS Jar, First

Least(S) == CHOOSE it \in S : TRUE
zebra == 0

ASSUME Least(Jar) = First
ASSUME Least({"ant", "zebra"}) = "zebra"
ASSUME Least({"ant", "zebra", "j1"}) = "j1"
ASSUME Least(Colours) = Red
ASSUME Least(Colours \cup {"yak"}) = Red
ASSUME Least(Colours \cup {"zebra"}) = "zebra"
ASSUME Least({"c", "b", "a"}) = "a"
ASSUME Least(UNION {{"late", it} : it \in {"soon"}}) = "soon"
ASSUME Least({1, First}) = First
ASSUME Least(BOOLEAN) = FALSE
ASSUME Least({{1, 2}, {3}}) = {3}
ASSUME Least({<<1, 2>>, <<3>>}) = <<3>>
ASSUME Least({[ant |-> 1, zebra |-> 2], [ant |-> 2, zebra |-> 1]}).ant = 2
ASSUME Least({f \in [Jar -> 1..2] : \E j, k \in Jar : f[j] # f[k]})[First] = 1
====
