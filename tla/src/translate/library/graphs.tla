---- MODULE Reachability ----
\* Only the modules of this file import this one. `next` maps each node to the set of its successors.
LOCAL INSTANCE Sequences
LOCAL INSTANCE Primitives

\* A shortest path has fewer steps than there are nodes, so one round for each node is enough.
Reached(next, sources) ==
    LET Grow(done, round) ==
            LET new == (UNION {next[node] : node \in done.frontier}) \ done.all
            IN  [all |-> done.all \cup new, frontier |-> new]
    IN  FoldItems(Grow, [all |-> sources, frontier |-> sources], InAnyOrder(DOMAIN next)).all

PathsWithoutRepeats(next) ==
    LET Longer(path) == {Append(path, node) : node \in next[path[Len(path)]] \ {path[index] : index \in DOMAIN path}}
        Grow(paths, round) == paths \cup UNION {Longer(path) : path \in paths}
    IN  FoldItems(Grow, {<<node>> : node \in DOMAIN next}, InAnyOrder(DOMAIN next))
====

---- MODULE Relation ----
\* A relation is a function from pairs to Booleans.
EXTENDS Naturals, FiniteSets
LOCAL INSTANCE Reachability

LOCAL Table(Holds(_, _), set) == [one, other \in set |-> Holds(one, other)]
LOCAL Above(table, set) == [one \in set |-> {other \in set : table[one, other]}]
LOCAL IsTotal(table, set) == \A one \in set : \A other \in set \ {one} : table[one, other] \/ table[other, one]

IsReflexive(table, set) == \A item \in set : table[item, item]
IsIrreflexive(table, set) == ~ \E item \in set : table[item, item]
IsSymmetric(table, set) == \A one, other \in set : table[one, other] => table[other, one]
IsAntiSymmetric(table, set) == \A one \in set : \A other \in set \ {one} : table[one, other] => ~table[other, one]
IsAsymmetric(table, set) == IsIrreflexive(table, set) /\ IsAntiSymmetric(table, set)
IsTransitive(table, set) ==
    LET above == Above(table, set) IN \A one \in set : \A other \in above[one] : above[other] \subseteq above[one]
IsPartiallyOrdered(table, set) == IsReflexive(table, set) /\ IsAntiSymmetric(table, set) /\ IsTransitive(table, set)
IsStrictlyPartiallyOrdered(table, set) == IsIrreflexive(table, set) /\ IsTransitive(table, set)
IsTotallyOrdered(table, set) == IsPartiallyOrdered(table, set) /\ IsTotal(table, set)
IsStrictlyTotallyOrdered(table, set) == IsStrictlyPartiallyOrdered(table, set) /\ IsTotal(table, set)

IsReflexiveUnder(Holds(_, _), set) == IsReflexive(Table(Holds, set), set)
IsIrreflexiveUnder(Holds(_, _), set) == IsIrreflexive(Table(Holds, set), set)
IsSymmetricUnder(Holds(_, _), set) == IsSymmetric(Table(Holds, set), set)
IsAntiSymmetricUnder(Holds(_, _), set) == IsAntiSymmetric(Table(Holds, set), set)
IsAsymmetricUnder(Holds(_, _), set) == IsAsymmetric(Table(Holds, set), set)
IsTransitiveUnder(Holds(_, _), set) == IsTransitive(Table(Holds, set), set)
IsPartiallyOrderedUnder(Holds(_, _), set) == IsPartiallyOrdered(Table(Holds, set), set)
IsStrictlyPartiallyOrderedUnder(Holds(_, _), set) == IsStrictlyPartiallyOrdered(Table(Holds, set), set)
IsTotallyOrderedUnder(Holds(_, _), set) == IsTotallyOrdered(Table(Holds, set), set)
IsStrictlyTotallyOrderedUnder(Holds(_, _), set) == IsStrictlyTotallyOrdered(Table(Holds, set), set)

TransitiveClosure(table, set) ==
    LET above == Above(table, set)
        reached == [one \in set |-> Reached(above, above[one])]
    IN  [one, other \in set |-> other \in reached[one]]
ReflexiveTransitiveClosure(table, set) ==
    TransitiveClosure([one, other \in set |-> one = other \/ table[one, other]], set)
IsConnected(table, set) == \A one \in set : Reached(Above(table, set), {one}) = set
====

---- MODULE Graphs ----
\* A graph has the fields `node` and `edge`, and an edge is a pair.
EXTENDS SequencesExt, Relation
LOCAL INSTANCE Reachability

EmptyGraph == [node |-> {}, edge |-> {}]
Graphs(nodes) == [node : {nodes}, edge : SUBSET (nodes \X nodes)]
Transpose(graph) == [node |-> graph.node, edge |-> {Reverse(pair) : pair \in graph.edge}]
GraphUnion(one, other) == [field \in {"node", "edge"} |-> one[field] \cup other[field]]

IsDirectedGraph(graph) == DOMAIN graph = {"node", "edge"} /\ \A pair \in graph.edge : pair \in graph.node \X graph.node
IsUndirectedGraph(graph) == IsDirectedGraph(graph) /\ Transpose(graph) = graph
DirectedSubgraph(graph) ==
    UNION {[node : {nodes}, edge : SUBSET {pair \in graph.edge : pair \in nodes \X nodes}] : nodes \in SUBSET graph.node}
UndirectedSubgraph(graph) == {part \in DirectedSubgraph(graph) : Transpose(part) = part}
IsBipartiteWithPartitions(graph, left, right) ==
    /\ graph.node \subseteq left \cup right
    /\ left \cap right = {}
    /\ graph.edge \subseteq (left \X right) \cup (right \X left)

Successors(graph, source) == {target \in graph.node : <<source, target>> \in graph.edge}
Predecessors(graph, target) == {source \in graph.node : <<source, target>> \in graph.edge}
AllSuccessors(graph, sources) == {target \in graph.node : \E source \in sources : <<source, target>> \in graph.edge}
AllPredecessors(graph, targets) == AllSuccessors(Transpose(graph), targets)
OutDegree(graph, source) == Cardinality(Successors(graph, source))
InDegree(graph, target) == Cardinality(Predecessors(graph, target))
Roots(graph) == graph.node \ AllSuccessors(graph, graph.node)
Leaves(graph) == Roots(Transpose(graph))

LOCAL Next(graph) == [source \in graph.node |-> Successors(graph, source)]

Path(graph) ==
    {path \in Seq(graph.node) : Len(path) > 0 /\ \A index \in 2..Len(path) : SubSeq(path, index - 1, index) \in graph.edge}
SimplePath(graph) == PathsWithoutRepeats(Next(graph))
Descendants(graph, source) == IF graph.node = {} THEN {} ELSE Reached(Next(graph), Next(graph)[source])
Ancestors(graph, target) == Descendants(Transpose(graph), target)
AreConnectedIn(source, target, graph) == source \in graph.node /\ target \in Reached(Next(graph), {source})
ConnectionsIn(graph) == [source, target \in graph.node |-> AreConnectedIn(source, target, graph)]
IsStronglyConnected(graph) == \A source \in graph.node : Reached(Next(graph), {source}) = graph.node
HasCycle(graph) == \E source \in graph.node : source \in Descendants(graph, source)
IsDag(graph) == IsDirectedGraph(graph) /\ ~HasCycle(graph)

\* The edges of a tree point towards its root.
IsTreeWithRoot(graph, root) ==
    /\ IsDirectedGraph(graph)
    /\ root \in graph.node
    /\ Cardinality(graph.edge) = Cardinality(graph.node) - 1
    /\ Ancestors(graph, root) = graph.node \ {root}
====

---- MODULE UndirectedGraphs ----
\* A graph has the fields `node` and `edge`, and an edge is a set of one or two nodes.
LOCAL INSTANCE Naturals
LOCAL INSTANCE Sequences
LOCAL INSTANCE FiniteSets
LOCAL INSTANCE Reachability

LOCAL AllEdges(nodes) == {{one, other} : one, other \in nodes}
LOCAL Next(graph) == [one \in graph.node |-> {other \in graph.node : {one, other} \in graph.edge}]

UndirectedGraphs(nodes) == [node : {nodes}, edge : SUBSET AllEdges(nodes)]
IsUndirectedGraph(graph) == DOMAIN graph = {"node", "edge"} /\ graph.edge \subseteq AllEdges(graph.node)
IsLoopFreeUndirectedGraph(graph) == IsUndirectedGraph(graph) /\ \A ends \in graph.edge : Cardinality(ends) = 2
UndirectedSubgraph(graph) ==
    UNION {[node : {nodes}, edge : SUBSET (graph.edge \cap AllEdges(nodes))] : nodes \in SUBSET graph.node}

Path(graph) ==
    {path \in Seq(graph.node) : Len(path) > 0 /\ \A index \in 2..Len(path) : {path[index - 1], path[index]} \in graph.edge}
SimplePath(graph) == PathsWithoutRepeats(Next(graph))
AreConnectedIn(one, other, graph) == one \in graph.node /\ other \in Reached(Next(graph), {one})
ConnectedComponents(graph) == {Reached(Next(graph), {one}) : one \in graph.node}
IsStronglyConnected(graph) == Cardinality(ConnectedComponents(graph)) = 1
====
