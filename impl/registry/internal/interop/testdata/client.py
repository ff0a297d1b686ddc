"""What the client for Python makes of the registry.

client.py URL table FILE   asks all of a table of requests by the client's own REST layer
client.py URL write DIR    serializes a message of each language, and registers its schema
client.py URL read DIR     deserializes what clients have written
"""

import json
import sys
from pathlib import Path
from typing import Any

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2  # noqa: F401

AVRO = '{"type":"record","name":"Order","fields":[{"name":"name","type":"string"},{"name":"count","type":"int"}]}'
JSON = '{"title":"Order","type":"object","properties":{"name":{"type":"string"},"count":{"type":"integer"}},"required":["name"]}'


def has(answer: Any, want: Any) -> bool:
    """Says whether an answer has what it must: objects may have more."""
    if isinstance(want, dict):
        return isinstance(answer, dict) and all(has(answer.get(k), v) for k, v in want.items())
    if isinstance(want, list):
        return isinstance(answer, list) and len(answer) == len(want) and all(map(has, answer, want))
    return answer == want


def table(client: SchemaRegistryClient, file: str) -> None:
    lines = [line for line in Path(file).read_text().splitlines() if line and not line.startswith("#")]
    asked = 0
    for request, expected in zip(lines[::2], lines[1::2]):
        method, path, *body = request.split(" ", 2)
        status, want = expected.split(" ", 1)
        if method == "PATCH" or body and body[0] == "{":
            continue  # which this client cannot send
        try:
            answer = client._rest_client.send_request(path.lstrip("/"), method, json.loads(body[0]) if body else None)
            got = 200
        except SchemaRegistryError as e:
            answer, got = e.error_code, e.http_status_code
        if str(got) != status or not has(answer, json.loads(want)):
            sys.exit(f"{request}: got {got} {answer}, want {expected}")
        asked += 1
    print(asked, "requests")


def order_class() -> Any:
    """An Order with a time of Protobuf's own, and a Place of a file of its own."""
    place = descriptor_pb2.FileDescriptorProto(name="place.proto", package="shop", syntax="proto3")
    place.message_type.add(name="Place").field.add(name="city", number=1, type=9, label=1)
    order = descriptor_pb2.FileDescriptorProto(
        name="order.proto", package="shop", syntax="proto3", dependency=["google/protobuf/timestamp.proto", "place.proto"]
    )
    m = order.message_type.add(name="Order")
    m.field.add(name="name", number=1, type=9, label=1)
    m.field.add(name="count", number=2, type=5, label=1)
    m.field.add(name="at", number=3, type=11, label=1, type_name=".google.protobuf.Timestamp")
    m.field.add(name="place", number=4, type=11, label=1, type_name=".shop.Place")
    pool = descriptor_pool.DescriptorPool()
    stamp = descriptor_pb2.FileDescriptorProto()
    timestamp_pb2.DESCRIPTOR.CopyToProto(stamp)
    for f in (stamp, place, order):
        pool.Add(f)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def write(client: SchemaRegistryClient, out: Path) -> None:
    value = {"name": "python", "count": 3}
    order = order_class()(**value)
    order.place.city = "Bern"
    for name, serialize, v in (
        ("avro", AvroSerializer(client, AVRO), value),
        ("json", JSONSerializer(JSON, client), value),
        ("protobuf", ProtobufSerializer(type(order), client), order),
    ):
        data = serialize(v, SerializationContext(name, MessageField.VALUE))
        assert data
        (out / f"python.{name}").write_bytes(data)


def read(client: SchemaRegistryClient, out: Path) -> None:
    for file in sorted(out.iterdir()):
        kind = file.suffix[1:]
        deserialize = {
            "avro": lambda: AvroDeserializer(client),
            "json": lambda: JSONDeserializer(None, schema_registry_client=client),
            "protobuf": lambda: ProtobufDeserializer(order_class(), {}, client),
        }[kind]()
        v = deserialize(file.read_bytes(), SerializationContext(kind, MessageField.VALUE))
        name, count = (v.name, v.count) if kind == "protobuf" else (v["name"], v["count"])
        assert (name, count) == (file.stem.split("-")[0], 3), v
        print("python reads", file.name)


if __name__ == "__main__":
    registry = SchemaRegistryClient({"url": sys.argv[1]})
    if sys.argv[2] == "table":
        table(registry, sys.argv[3])
    else:
        {"write": write, "read": read}[sys.argv[2]](registry, Path(sys.argv[3]))
