"""Shards that move between Raft groups, without a controller.

Each group remembers to whom it last gave a shard, so a request follows these pointers to the owner. Each move raises
the shard's epoch, and a group installs only a later epoch than it has seen.
"""

from typing import Any

from raft import Command
from store import Store, Table

SHARDS, GROUPS, GROUP_SIZE = 12, 3, 3
# A request can go back and forth between two groups while its shard is on the way.
MOST_HOPS = 12


class Shards(Store):
    def on_init(self, records: list[Any]) -> None:
        self.group = self.node_ids.index(self.id) // GROUP_SIZE
        self.owners = [shard % GROUPS for shard in range(SHARDS)]
        self.epochs = [0] * SHARDS
        self.tables = [Table({}, {}) for _ in range(SHARDS)]
        # The leader sends these until their groups confirm them.
        self.installs: dict[tuple[int, int], Command] = {}
        self.passed_on: dict[str, tuple[int, int]] = {}
        super().on_init(records)

    on_move = Store.on_request

    def members(self) -> list[str]:
        return self.members_of(self.group)

    def members_of(self, group: int) -> list[str]:
        return self.node_ids[group * GROUP_SIZE : (group + 1) * GROUP_SIZE]

    def submit_to(self, group: int, command: Command) -> None:
        for node in self.members_of(group):
            self.send(node, {"type": "submit", "command": command})

    def on_heartbeat(self) -> None:
        for install in self.installs.values():
            self.submit_to(install["to"], install)

    def apply(self, command: Command, speaks: bool) -> None:
        shard = command["key"] % SHARDS if "key" in command else command["shard"]
        if command["type"] == "install":
            self.install(shard, command, speaks)
        elif command["type"] == "installed":
            self.installs.pop((shard, command["epoch"]), None)
        elif self.owners[shard] != self.group:
            if speaks:
                self.pass_on(self.owners[shard], {**command, "hops": command.get("hops", 0) + 1})
        elif self.tables[shard].is_new(command):
            if command["type"] == "move" and command["to"] != self.group:
                self.give_away(shard, command, speaks)
                return
            reply = {"type": "move_ok"} if command["type"] == "move" else self.tables[shard].execute(command)
            if speaks:
                self.answer(command, reply)

    def pass_on(self, group: int, command: Command) -> None:
        # Each copy of a request would multiply again on its next hop, so only the first one travels on.
        progress = command["msg_id"], command["hops"]
        if command["hops"] < MOST_HOPS and progress > self.passed_on.get(command["client"], (0, 0)):
            self.passed_on[command["client"]] = progress
            self.submit_to(group, command)

    def give_away(self, shard: int, move: Command, speaks: bool) -> None:
        table, epoch = self.tables[shard], self.epochs[shard] + 1
        contents = {"values": table.values, "latest": table.latest}
        install = {**move, **contents, "type": "install", "epoch": epoch, "source": self.group}
        self.installs[shard, epoch] = install
        self.owners[shard], self.epochs[shard], self.tables[shard] = move["to"], epoch, Table({}, {})
        if speaks:
            self.submit_to(move["to"], install)

    def install(self, shard: int, install: Command, speaks: bool) -> None:
        if install["epoch"] > self.epochs[shard]:
            self.owners[shard], self.epochs[shard] = self.group, install["epoch"]
            self.tables[shard] = Table(install["values"], install["latest"])
            if speaks:
                self.answer(install, {"type": "move_ok"})
        if speaks:
            self.submit_to(install["source"], {"type": "installed", "shard": shard, "epoch": install["epoch"]})


if __name__ == "__main__":
    Shards().run()
