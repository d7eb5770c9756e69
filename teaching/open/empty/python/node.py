"""Your node. The library answers `init`; synod_node/node.py lists what else it can do."""

from typing import Any

from synod_node import Node


class MyNode(Node):
    def on_init(self, records: list[Any]) -> None:
        print(f"{self.id} starts with {len(records)} records")


if __name__ == "__main__":
    MyNode().run()
