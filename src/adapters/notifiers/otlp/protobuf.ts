/**
 * Encodes OTLP's JSON form as Protobuf, for the exported fields only. The field numbers are from
 * go.opentelemetry.io/proto/otlp v1.9.0.
 */
type Scalar = 'string' | 'hex' | 'varint' | 'fixed64' | 'double';

export interface ProtobufSchema {
  readonly [name: string]: readonly [field: number, type: Scalar | ProtobufSchema];
}

const KEY_VALUE: ProtobufSchema = {
  key: [1, 'string'],
  value: [2, { stringValue: [1, 'string'], doubleValue: [4, 'double'] }],
};
const RESOURCE: ProtobufSchema = { attributes: [1, KEY_VALUE] };
const SCOPE: ProtobufSchema = { name: [1, 'string'] };

const SPAN: ProtobufSchema = {
  traceId: [1, 'hex'],
  spanId: [2, 'hex'],
  parentSpanId: [4, 'hex'],
  name: [5, 'string'],
  kind: [6, 'varint'],
  startTimeUnixNano: [7, 'fixed64'],
  endTimeUnixNano: [8, 'fixed64'],
  attributes: [9, KEY_VALUE],
  events: [11, { timeUnixNano: [1, 'fixed64'], name: [2, 'string'], attributes: [3, KEY_VALUE] }],
  status: [15, { message: [2, 'string'], code: [3, 'varint'] }],
};

const METRIC: ProtobufSchema = {
  name: [1, 'string'],
  description: [2, 'string'],
  unit: [3, 'string'],
  gauge: [
    5,
    { dataPoints: [1, { timeUnixNano: [3, 'fixed64'], asDouble: [4, 'double'], attributes: [7, KEY_VALUE] }] },
  ],
};

const REQUEST: ProtobufSchema = {
  resourceSpans: [1, { resource: [1, RESOURCE], scopeSpans: [2, { scope: [1, SCOPE], spans: [2, SPAN] }] }],
  resourceMetrics: [1, { resource: [1, RESOURCE], scopeMetrics: [2, { scope: [1, SCOPE], metrics: [2, METRIC] }] }],
};

const encodeVarint = (value: number): readonly number[] =>
  value < 128 ? [value] : [(value & 127) | 128, ...encodeVarint(value >>> 7)];

/**
 * Each Protobuf field starts with a tag, which is the field number times 8 plus the wire type. The wire type is 0 for a
 * varint, 1 for 8 bytes and 2 for a length-delimited value.
 */
const encodeProtobufField = (
  fieldNumber: number,
  type: Scalar | ProtobufSchema,
  value: unknown,
): readonly Uint8Array[] => {
  if (type === 'varint') return [Buffer.from([...encodeVarint(fieldNumber * 8), ...encodeVarint(Number(value))])];
  if (type === 'fixed64' || type === 'double') {
    const bytes = Buffer.alloc(8);
    if (type === 'double') bytes.writeDoubleLE(Number(value));
    else bytes.writeBigUInt64LE(BigInt(String(value)));
    return [Buffer.from(encodeVarint(fieldNumber * 8 + 1)), bytes];
  }
  const encoding = type === 'hex' ? 'hex' : 'utf8';
  const bytes = typeof type === 'object' ? toProtobuf(Object(value), type) : Buffer.from(String(value), encoding);
  return [Buffer.from([...encodeVarint(fieldNumber * 8 + 2), ...encodeVarint(bytes.length)]), bytes];
};

export const toProtobuf = (message: object, schema: ProtobufSchema = REQUEST): Uint8Array =>
  Buffer.concat(
    Object.entries(message).flatMap(([name, value]: [string, unknown]) => {
      const fieldDefinition = schema[name];
      if (fieldDefinition === undefined) throw new Error(`no number is known for the field ${name}`);
      return [value].flat().flatMap((item) => encodeProtobufField(...fieldDefinition, item));
    }),
  );
