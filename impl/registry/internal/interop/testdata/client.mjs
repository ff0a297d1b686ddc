// What clients for JavaScript make of the registry: Confluent's, which has Protobuf as a
// descriptor, and that of KafkaJS, which has it as text. Arguments as client.py's.
import assert from 'node:assert/strict'
import { readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'

const require = createRequire(join(process.cwd(), 'package.json')) // packages are where it is run
const confluent = require('@confluentinc/schemaregistry')
const kafkajs = require('@kafkajs/confluent-schema-registry')
const { create, createFileRegistry, fromBinary, toBinary } = require('@bufbuild/protobuf')
const wkt = require('@bufbuild/protobuf/wkt')

const [url, what, where] = process.argv.slice(2)
const client = new confluent.SchemaRegistryClient({ baseURLs: [url], retriesMaxWaitMs: 1, maxRetries: 0 })
const { VALUE } = confluent.SerdeType

const avro = '{"type":"record","name":"Order","fields":[{"name":"name","type":"string"},{"name":"count","type":"int"}]}'
const json = '{"title":"Order","type":"object","properties":{"name":{"type":"string"},"count":{"type":"integer"}},"required":["name"]}'
const proto = 'syntax = "proto3";\npackage shop;\nmessage Order {\n  string name = 1;\n  int32 count = 2;\n}\n'

/** Says whether an answer has what it must: objects may have more. */
const has = (answer, want) =>
  Array.isArray(want) ? Array.isArray(answer) && answer.length === want.length && want.every((w, i) => has(answer[i], w))
  : want !== null && typeof want === 'object' ? answer !== null && typeof answer === 'object' && Object.keys(want).every(k => has(answer[k], want[k]))
  : answer === want

async function table() {
  const lines = readFileSync(where, 'utf8').split('\n').filter(l => l && !l.startsWith('#'))
  let asked = 0
  for (let i = 0; i < lines.length; i += 2) {
    const [, method, path, body] = lines[i].match(/^(\S+) (\S+) ?(.*)$/)
    const [, status, want] = lines[i + 1].match(/^(\S+) (.*)$/)
    if (body === '{') continue // which this client cannot send
    let got, answer
    try {
      const r = await client.restService.handleRequest(path, method, body ? JSON.parse(body) : undefined)
      ;[got, answer] = [r.status, r.data]
    } catch (e) {
      ;[got, answer] = [e.status, e.errorCode]
    }
    assert(String(got) === status && has(answer, JSON.parse(want)), `${lines[i]}: got ${got} ${JSON.stringify(answer)}, want ${lines[i + 1]}`)
    asked++
  }
  console.log(asked, 'requests')
}

/** A registry of the file that is Order, as generated code has it. */
function files() {
  const field = (name, number, type) => ({ name, number, type, label: 1, jsonName: name })
  const file = create(wkt.FileDescriptorProtoSchema, {
    name: 'order.proto', package: 'shop', syntax: 'proto3', messageType: [{ name: 'Order', field: [field('name', 1, 9), field('count', 2, 5)] }],
  })
  return createFileRegistry(create(wkt.FileDescriptorSetSchema, { file: [file] }))
}

async function write() {
  const value = { name: 'javascript', count: 3 }
  const conf = { autoRegisterSchemas: true }
  const registry = files()
  const register = async (topic, schemaType, schema) => client.register(`${topic}-value`, { schemaType, schema })
  await register('js-avro', 'AVRO', avro)
  await register('js-json', 'JSON', json)
  const latest = { useLatestVersion: true }
  const out = {
    avro: await new confluent.AvroSerializer(client, VALUE, latest).serialize('js-avro', value),
    json: await new confluent.JsonSerializer(client, VALUE, latest).serialize('js-json', value),
    protobuf: await new confluent.ProtobufSerializer(client, VALUE, { ...conf, registry }).serialize('js-protobuf', create(registry.getMessage('shop.Order'), value)),
  }
  for (const kind in out) writeFileSync(join(where, `javascript.${kind}`), out[kind])

  const other = new kafkajs.SchemaRegistry({ host: url })
  for (const [kind, type, schema] of [['avro', 'AVRO', avro], ['json', 'JSON', json], ['protobuf', 'PROTOBUF', proto]]) {
    const { id } = await other.register({ type, schema }, { subject: `kafkajs-${kind}-value` })
    const data = await other.encode(id, { ...value, name: 'kafkajs' })
    // It does not write which message of a file it is, so that no other client reads it.
    if (kind === 'protobuf') assert.equal((await other.decode(data)).name, 'kafkajs')
    else writeFileSync(join(where, `kafkajs.${kind}`), data)
  }
}

async function read() {
  const other = new kafkajs.SchemaRegistry({ host: url })
  for (const file of readdirSync(where).sort()) {
    const [name, kind] = file.split('.')
    const data = readFileSync(join(where, file))
    const deserializer = { avro: confluent.AvroDeserializer, json: confluent.JsonDeserializer, protobuf: confluent.ProtobufDeserializer }[kind]
    const topic = name === 'javascript' ? `js-${kind}` : name === 'kafkajs' ? `kafkajs-${kind}` : kind
    const v = await new deserializer(client, VALUE, {}).deserialize(topic, data)
    assert.deepEqual([v.name, v.count], [name, 3])
    console.log('javascript reads', file)
    if (kind === 'protobuf' && name === 'python') continue // KafkaJS's knows none of Protobuf's own files
    const k = await other.decode(data)
    assert.deepEqual([k.name, k.count], [name, 3])
    console.log('kafkajs reads', file)
  }
}

await { table, write, read }[what]()
