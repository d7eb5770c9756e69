--------------------------- MODULE MCMapReduceRules ---------------------------
(* What the coordinator and the workers know is true, and no work is lost  *)
(* without a cause.                                                        *)
EXTENDS MCMapReduce

Orders == {m \in msgs : m.type = "Assign"}
Reports == msgs \ Orders
Completions == {m \in msgs : m.type = "Completed"}
TaskOf(n) == (CHOOSE o \in Orders : o.n = n).task
Among(reports, n, w, l) == \E r \in reports : r.n = n /\ r.from = w /\ r.life = l
OpenIds == {j.id : j \in open}
DoneTasks == {d.task : d \in done}

\* For MayRestart: there is one restart in all, after the last attempt is assigned.
OneLateRestart(w) == last = Attempts /\ \A v \in Worker : life[v] = 1

\* The coordinator keeps attempts only of open jobs, and each open job has a task left.
OpenJobsHaveWork == /\ \A d \in doing \cup done : d.task.job \in OpenIds
                    /\ \A j \in open : ~(TasksOf(j) \subseteq DoneTasks)

\* A reduce task is told of all map tasks, and a map task of none.
OrdersNameAllInputs == \A o \in Orders : o.maps = IF o.task.phase = "reduce" THEN 1 .. Maps ELSE {}

\* The coordinator knows which life of which worker has completed a committed task.
CommitsWereReported == \A d \in done : Among(Completions, d.n, d.worker, d.life)

\* The latest attempt that a worker began was meant for it, and is either under way or was reported in this life.
WorkersFollowOrders == \A w \in Worker :
    /\ \A b \in busy[w] : b.n = seen[w]
    /\ seen[w] > 0 => /\ \E o \in Orders : o.n = seen[w] /\ o.worker = w
                      /\ (busy[w] = {}) <=> Among(Reports, seen[w], w, life[w])

\* A reduce function runs only on regions that exist: each was written by another worker, or by this one since its last restart.
NoOutputWithoutInput ==
    \A r \in Reports : TaskOf(r.n).phase = "reduce" => \A m \in 1 .. Maps :
        \E c \in Completions : TaskOf(c.n) = Map(TaskOf(r.n).job, m) /\ (c.from # r.from \/ c.life = r.life)

------------------------------------------------------------------------------
(* These two hold if the coordinator takes no live worker for dead.        *)

\* A committed task of an open job runs again only if it is a map task whose worker has died (section 3.3).
OnlyLostMapsRunAgain ==
    [][\A d \in done \ done' : d.task.job \in OpenIds' => (d.task.phase = "map" /\ IsDead(d.worker, d.life))]_vars

\* An attempt ends only if it is no longer needed, has failed, has lost its worker, or lacks an input.
AttemptsEndForACause ==
    [][\A d \in doing \ doing' :
           \/ d.task.job \notin OpenIds' \/ d.task \in DoneTasks'
           \/ Among(Reports \ Completions, d.n, d.worker, d.life)
           \/ IsDead(d.worker, d.life)
           \/ d.task.phase = "reduce" /\ \E m \in 1 .. Maps : Map(d.task.job, m) \notin DoneTasks]_vars

------------------------------------------------------------------------------
(* Witnesses: these must fail.                                             *)

\* A job is given up before any task was assigned.
WitGivenUp == ~(jobs > 0 /\ 1 \notin OpenIds /\ Orders = {})

\* A job ends although the user's function has crashed once.
WitRetried == ~(open = {} /\ Reports # Completions)

\* A worker that does not restart frees the regions of one job while another one is open.
WitFreed == [][open # {} => \A w \in Worker : kept[w] \subseteq kept'[w]]_vars
==============================================================================
