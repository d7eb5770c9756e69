\* Specs import these modules mostly for animations and traces, which a check does not evaluate. A call is refused only when it is reached.

---- MODULE IOUtils ----
LOCAL INSTANCE Primitives
IOSerialize(a, b, c) == DoesIO("IOSerialize")
IODeserialize(a, b) == DoesIO("IODeserialize")
Serialize(a, b, c) == DoesIO("Serialize")
Deserialize(a, b) == DoesIO("Deserialize")
IOExec(a) == DoesIO("IOExec")
IOEnvExec(a, b) == DoesIO("IOEnvExec")
IOExecTemplate(a, b) == DoesIO("IOExecTemplate")
IOEnvExecTemplate(a, b, c) == DoesIO("IOEnvExecTemplate")
IOEnv == DoesIO("IOEnv")
atoi(a) == NotBuiltIn("atoi")
zeroPadN(a, b) == NotBuiltIn("zeroPadN")
====

---- MODULE CSV ----
LOCAL INSTANCE Primitives
CSVWrite(a, b, c) == DoesIO("CSVWrite")
CSVWriteRecord(a, b, c, d) == DoesIO("CSVWriteRecord")
CSVRead(a, b, c) == DoesIO("CSVRead")
CSVRecords(a) == DoesIO("CSVRecords")
====

---- MODULE Json ----
LOCAL INSTANCE Primitives
ToJson(a) == NotBuiltIn("ToJson")
ToJsonArray(a) == NotBuiltIn("ToJsonArray")
ToJsonObject(a) == NotBuiltIn("ToJsonObject")
JsonSerialize(a, b) == DoesIO("JsonSerialize")
JsonDeserialize(a) == DoesIO("JsonDeserialize")
ndJsonSerialize(a, b) == DoesIO("ndJsonSerialize")
ndJsonDeserialize(a) == DoesIO("ndJsonDeserialize")
====

---- MODULE SVG ----
LOCAL INSTANCE Primitives
SVGElem(a, b, c, d) == NotBuiltIn("SVGElem")
Line(a, b, c, d, e) == NotBuiltIn("Line")
Circle(a, b, c, d) == NotBuiltIn("Circle")
Rect(a, b, c, d, e) == NotBuiltIn("Rect")
Text(a, b, c, d) == NotBuiltIn("Text")
Image(a, b, c, d, e, f) == NotBuiltIn("Image")
Group(a, b) == NotBuiltIn("Group")
Svg(a, b) == NotBuiltIn("Svg")
SVGDoc(a, b, c, d, e, f) == NotBuiltIn("SVGDoc")
SVGElemToString(a) == NotBuiltIn("SVGElemToString")
NodeOfRingNetwork(a, b, c, d, e) == NotBuiltIn("NodeOfRingNetwork")
NodesOfDirectedMultiGraph(a, b, c) == NotBuiltIn("NodesOfDirectedMultiGraph")
PointOnLine(a, b, c) == NotBuiltIn("PointOnLine")
SVGSerialize(a, b, c) == DoesIO("SVGSerialize")
====

---- MODULE GraphViz ----
LOCAL INSTANCE Primitives
DotDiGraph(a, B(_), C(_)) == NotBuiltIn("DotDiGraph")
====

---- MODULE Statistics ----
EXTENDS Naturals
LOCAL INSTANCE Primitives
ChiSquare(a, b, c) == NotBuiltIn("ChiSquare")
====

---- MODULE VectorClocks ----
EXTENDS Sequences, Functions
LOCAL INSTANCE Primitives
IsCausalOrder(a, B(_)) == NotBuiltIn("IsCausalOrder")
CausalOrder(a, B(_), C(_), D(_)) == NotBuiltIn("CausalOrder")
====

---- MODULE TLCExt ----
LOCAL INSTANCE Primitives
AssertEq(one, other) == one = other
AssertError(a, b) == NotBuiltIn("AssertError")
TLCGetOrDefault(a, b) == NotBuiltIn("TLCGetOrDefault")
TLCGetAndSet(a, B(_, _), c, d) == NotBuiltIn("TLCGetAndSet")
Trace == NotBuiltIn("Trace")
CounterExample == NotBuiltIn("CounterExample")
ToTrace(a) == NotBuiltIn("ToTrace")
TLCModelValue(a) == NotBuiltIn("TLCModelValue")
TLCDefer(a) == NotBuiltIn("TLCDefer")
TLCNoOp(value) == value
PickSuccessor(a) == DoesIO("PickSuccessor")
TLCCache(value, key) == value
TLCFP(a) == NotBuiltIn("TLCFP")
TLCEvalDefinition(a) == NotBuiltIn("TLCEvalDefinition")
====

---- MODULE Randomization ----
LOCAL INSTANCE Naturals
LOCAL INSTANCE TLC
LOCAL INSTANCE Primitives
RandomSubset(size, set) ==
    FoldItems(LAMBDA drawn, round : IF drawn = set THEN drawn ELSE drawn \cup {RandomElement(set \ drawn)}, {}, InAnyOrder(1..size))
RandomSetOfSubsets(a, b, c) == NotBuiltIn("RandomSetOfSubsets")
TestRandomSetOfSubsets(a, b, c) == NotBuiltIn("TestRandomSetOfSubsets")
====

---- MODULE Toolbox ----
LOCAL INSTANCE Primitives
_TETrace == NotBuiltIn("_TETrace")
_TEPosition == NotBuiltIn("_TEPosition")
====
