"""Puts and gets with grpcio. Run it in this folder, with the address of any node: python put_and_get.py 127.0.0.1:7001"""

import sys

import grpc

messages, services = grpc.protos_and_services("synod.proto")
kv = services.KvStub(grpc.insecure_channel(sys.argv[1]))
kv.Put(messages.PutRequest(key="colour", value="blue"), timeout=5)
print(kv.Get(messages.GetRequest(key="colour"), timeout=5).value)
