// Resolves the types of YAML scalars and keys as kubectl does, which matches neither YAML 1.1 nor 1.2.
// Values: https://github.com/yaml/go-yaml/blob/v2.4.3/resolve.go
// Keys: `convertToJSONableObject` in https://github.com/kubernetes-sigs/yaml/blob/v1.6.0/yaml.go

/** The value of a YAML scalar. Integers are represented as `bigint`, and floats as `number`. */
export type ScalarValue = string | boolean | bigint | number | null;

export const STANDARD_TAG_PREFIX = 'tag:yaml.org,2002:';

const MAX_INT64 = 2n ** 63n - 1n;
const MAX_UINT64 = 2n ** 64n - 1n;
const MAX_INTEGER_DIGITS = 64;

const KEYWORDS: ReadonlyMap<string, ScalarValue> = new Map(
  (
    [
      [true, 'y Y yes Yes YES true True TRUE on On ON'],
      [false, 'n N no No NO false False FALSE off Off OFF'],
      [null, ' ~ null Null NULL'],
      [Number.NaN, '.nan .NaN .NAN'],
      [Number.POSITIVE_INFINITY, '.inf .Inf .INF +.inf +.Inf +.INF'],
      [Number.NEGATIVE_INFINITY, '-.inf -.Inf -.INF'],
    ] as const
  ).flatMap(([value, words]) => words.split(' ').map((word): [string, ScalarValue] => [word, value])),
);

/** Matches Go's integer literals, in which a leading zero means octal: https://pkg.go.dev/strconv#ParseInt */
const INTEGER = /^([+-]?)(0x[\da-f]+|0o[0-7]+|0b[01]+|0[0-7]*|[1-9]\d*)$/i;
const FLOAT = /^[+-]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[+-]?\d+)?$/i;
const BASE64 = /^[A-Za-z\d+/]*={0,2}$/;

const parseGoInteger = (text: string): bigint | null => {
  // go-yaml also accepts a sign after the `0b` prefix.
  const [, sign, digits] = INTEGER.exec(text.replace(/^0b([+-])/, '$10b')) ?? [];
  if (digits === undefined || digits.replace(/^0[box]?0*/i, '').length > MAX_INTEGER_DIGITS) return null;
  const magnitude = BigInt(digits.replace(/^0(?=\d)/, '0o'));
  if (sign === '-') return magnitude <= MAX_INT64 + 1n ? -magnitude : null;
  const maxMagnitude = sign === '' ? MAX_UINT64 : MAX_INT64;
  return magnitude <= maxMagnitude ? magnitude : null;
};

/** A float that overflows stays a string, which keeps commit hashes such as `12e4567` intact. */
const parseFiniteFloat = (text: string): number | null =>
  FLOAT.test(text) && Number.isFinite(Number(text)) ? Number(text) : null;

/** Resolves the type of a YAML scalar that has no quotes and no tag. Timestamps and base 60 numbers stay strings. */
export const resolvePlainScalar = (text: string): ScalarValue => {
  const keyword = KEYWORDS.get(text);
  if (keyword !== undefined) return keyword;
  // In a float that starts with a dot, an underscore is allowed only between two digits.
  if (text.startsWith('.')) return parseFiniteFloat(text.replace(/(?<=\d)_(?=\d)/g, '')) ?? text;
  if (!/^[\d+-]/.test(text)) return text;
  const digits = text.replaceAll('_', '');
  return parseGoInteger(digits) ?? parseFiniteFloat(digits) ?? text;
};

/** Decodes UTF-8 like Go's JSON encoder, which replaces each invalid byte with U+FFFD. */
const decodeUtf8 = (bytes: Uint8Array): string => {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  let text = '';
  for (let index = 0; index < bytes.length;) {
    const first = bytes[index] ?? 0;
    const length = 1 + [0xc0, 0xe0, 0xf0].filter((leadByte) => first >= leadByte).length;
    const character = first < 0x80 ? String.fromCharCode(first) : decoder.decode(bytes.subarray(index, index + length));
    const isValid =
      !character.includes('\uFFFD') || (first === 0xef && bytes[index + 1] === 0xbf && bytes[index + 2] === 0xbd);
    text += isValid ? character : '\uFFFD';
    index += isValid ? length : 1;
  }
  return text;
};

const decodeBinaryScalar = (text: string): string | undefined => {
  const base64 = text.replace(/[\r\n]/g, '');
  if (base64.length % 4 !== 0 || !BASE64.test(base64)) return undefined;
  return decodeUtf8(Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0)));
};

/**
 * Resolves a scalar with an explicit YAML tag. Returns undefined if the text is invalid for the tag. An unknown tag
 * leaves it a string.
 */
export const resolveTaggedScalar = (tag: string, text: string): ScalarValue | undefined => {
  const value = resolvePlainScalar(text);
  switch (tag.startsWith(STANDARD_TAG_PREFIX) ? tag.slice(STANDARD_TAG_PREFIX.length) : null) {
    case 'binary':
      return decodeBinaryScalar(text);
    case 'null':
      return value === null ? value : undefined;
    case 'bool':
      return typeof value === 'boolean' ? value : undefined;
    case 'int':
      return typeof value === 'bigint' ? value : undefined;
    case 'float':
      if (typeof value === 'bigint' && value <= MAX_INT64) return Number(value);
      return typeof value === 'number' ? value : undefined;
    case 'timestamp':
      return /^\d{4}-\d\d?-\d\d?(?:$|[Tt ])/.test(text) ? text : undefined;
    default:
      return text;
  }
};

/** Formats a float key as Go's `%g` formats a float32: https://pkg.go.dev/strconv#FormatFloat */
const formatFloatKey = (value: number): string => {
  const float32 = Math.fround(value);
  if (Number.isNaN(float32)) return '.nan';
  if (!Number.isFinite(float32)) return float32 > 0 ? '.inf' : '-.inf';
  if (Object.is(float32, -0)) return '-0';
  let precision = 1;
  while (Math.fround(Number(float32.toPrecision(precision))) !== float32) precision += 1;
  const shortest = Number(float32.toPrecision(precision));
  const [mantissa, exponent = ''] = shortest.toExponential().split('e');
  if (Number(exponent) >= -4 && Number(exponent) < 6) return String(shortest);
  return `${mantissa}e${exponent.charAt(0)}${exponent.slice(1).padStart(2, '0')}`;
};

/**
 * Converts a YAML map key to the string that kubectl uses in JSON. Returns null for a key that kubectl cannot convert.
 */
export const formatYamlKeyForJson = (key: ScalarValue): string | null => {
  if (key === null || (typeof key === 'bigint' && key > MAX_INT64)) return null;
  return typeof key === 'number' ? formatFloatKey(key) : String(key);
};

/** True if kubectl would send the integer exactly, but converting it to a JavaScript number would change its digits. */
export const wouldIntegerLosePrecision = (integer: bigint): boolean =>
  integer <= MAX_INT64 && String(Number(integer)) !== String(integer);
