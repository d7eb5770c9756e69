"""Write a node for `synod maelstrom` or Maelstrom. The manual is docs/any-language.md in Synod's repository.

from synod_node import Message, Node

class Echo(Node):
    def on_echo(self, message: Message) -> None:
        self.reply(message, {"echo": message["echo"]})

Echo().run()
"""

from .message import Body, Code, Error, Message
from .node import Node

__all__ = ["Body", "Code", "Error", "Message", "Node"]
