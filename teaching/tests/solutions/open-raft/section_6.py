"""A key-value store on Raft, as in figure 2 of the paper, with the sticky followers of its section 6."""
from synod_node import Node


class Raft(Node):
    def on_init(self, records):
        self.term, self.voted, self.log = 0, None, [[0, None]]
        for r in records:
            if r[0] == "vote":
                self.term, self.voted = r[1], r[2]
            else:
                self.log[r[1]:] = r[2]
        self.peers = [n for n in self.node_ids if n != self.id]
        self.majority = len(self.node_ids) // 2 + 1
        self.role, self.leader, self.votes = "follower", None, set()
        self.commit = self.applied = 0
        self.data, self.latest = {}, {}
        self.next, self.match = {}, {p: 0 for p in self.peers}
        self.wait()

    def wait(self):
        self.set_timer("election", 300, 600)

    def save_vote(self):
        self.record(["vote", self.term, self.voted])

    def put(self, at, entries):
        self.log[at:] = entries
        self.record(["log", at, entries])

    def see(self, term):
        if term > self.term:
            if self.role == "leader":
                self.wait()
            self.term, self.voted, self.role, self.leader = term, None, "follower", None
            self.save_vote()  # a later term

    def on_timer(self, name):
        if name == "election" and self.role != "leader":
            self.stand()
        elif name == "contact" and self.role == "follower":
            self.leader = None
        elif name == "beat" and self.role == "leader":
            self.replicate()

    def stand(self):
        self.term += 1
        self.voted, self.role, self.leader = self.id, "candidate", None
        self.votes = {self.id}
        self.save_vote()  # its own vote
        self.wait()
        for p in self.peers:
            self.send(p, {"type": "ask", "term": self.term, "last": self.last()})

    def last(self):
        return [self.log[-1][0], len(self.log) - 1]

    def on_ask(self, m):
        if self.role == "follower" and self.leader:
            # Section 6: it has heard its leader within the shortest election timeout.
            return self.send(m.src, {"type": "vote", "term": self.term, "yes": False})
        self.see(m["term"])
        yes = m["term"] == self.term and self.voted in (None, m.src) and m["last"] >= self.last()
        if yes:
            self.voted = m.src
            self.save_vote()
            self.wait()
        self.send(m.src, {"type": "vote", "term": self.term, "yes": yes})

    def on_vote(self, m):
        self.see(m["term"])
        if self.role == "candidate" and m["term"] == self.term and m["yes"]:
            self.votes.add(m.src)
            if len(self.votes) >= self.majority:
                self.role, self.leader = "leader", self.id
                self.next = {p: len(self.log) for p in self.peers}
                self.match = {p: 0 for p in self.peers}
                self.put(len(self.log), [[self.term, None]])
                self.replicate()

    def replicate(self):
        for p in self.peers:
            self.feed(p)
        self.set_timer("beat", 100)

    def feed(self, p):
        prev = self.next[p] - 1
        entries = self.log[prev + 1:]
        self.send(p, {"type": "append", "term": self.term, "prev": prev, "prev_term": self.log[prev][0],
                      "entries": entries, "commit": self.commit})
        self.next[p] += len(entries)

    def on_append(self, m):
        self.see(m["term"])
        prev, ok, at = m["prev"], False, self.commit
        if m["term"] == self.term:
            self.role, self.leader = "follower", m.src
            self.set_timer("contact", 300)
            self.wait()
            if prev < len(self.log) and self.log[prev][0] == m["prev_term"]:
                for k, entry in enumerate(m["entries"]):
                    i = prev + 1 + k
                    if i >= len(self.log) or self.log[i][0] != entry[0]:
                        self.put(i, m["entries"][k:])
                        break
                ok, at = True, prev + len(m["entries"])
                self.commit = max(self.commit, min(m["commit"], at))
                self.apply()
        self.send(m.src, {"type": "ack", "term": self.term, "ok": ok, "at": at})

    def on_ack(self, m):
        self.see(m["term"])
        if self.role != "leader" or m["term"] != self.term:
            return
        if m["ok"]:
            self.match[m.src] = max(self.match[m.src], m["at"])
            n = sorted([len(self.log) - 1, *self.match.values()])[-self.majority]
            n = min(n, len(self.log) - 1)
            if n > self.commit and self.log[n][0] == self.term:
                self.commit = n
                self.apply()
        else:
            self.next[m.src] = min(m["at"] + 1, len(self.log))
            self.feed(m.src)

    def on_read(self, m):
        if self.role == "leader":
            self.propose([m.src, m.body])
        elif self.leader:
            self.send(self.leader, {"type": "forward", "call": [m.src, m.body]})
        else:
            self.reply_error(m, 11)

    on_write = on_cas = on_read

    def on_forward(self, m):
        if self.role == "leader":
            self.propose(m["call"])

    def propose(self, call):
        self.put(len(self.log), [[self.term, call]])
        self.replicate()

    def apply(self):
        while self.applied < min(self.commit, len(self.log) - 1):
            self.applied += 1
            call = self.log[self.applied][1]
            if call and call[1]["msg_id"] > self.latest.get(call[0], -1):
                self.latest[call[0]] = call[1]["msg_id"]
                self.execute(*call)

    def execute(self, client, b):
        key, answer = str(b["key"]), {"type": b["type"] + "_ok"}
        if b["type"] == "write":
            self.data[key] = b["value"]
        elif key not in self.data:
            answer = {"type": "error", "code": 20}
        elif b["type"] == "read":
            answer["value"] = self.data[key]
        elif self.data[key] == b["from"]:
            self.data[key] = b["to"]
        else:
            answer = {"type": "error", "code": 22}
        if self.role == "leader":
            self.send(client, {**answer, "in_reply_to": b["msg_id"]})


if __name__ == "__main__":
    Raft().run()
