"""One replicated table."""

from raft import Command
from store import Store, Table


class OneTable(Store):
    def __init__(self) -> None:
        self.table = Table({}, {})

    def apply(self, command: Command, speaks: bool) -> None:
        if self.table.is_new(command):
            reply = self.table.execute(command)
            if speaks:
                self.answer(command, reply)


if __name__ == "__main__":
    OneTable().run()
