// The forms in which a kubeconfig reaches the `kubeconfig` input.
import { parse, stringify } from 'yaml';

export const KUBECONFIG_TOKEN = 't0k3n-s3cr3t-v4lue';
/** Too short to be masked for its length alone. */
export const KUBECONFIG_PASSWORD = 'p4ssw';

export const KUBECONFIG_YAML = `apiVersion: v1
kind: Config
current-context: main
clusters:
- name: c
  cluster: { server: "https://k8s.example" }
users:
- name: u
  user:
    token: '${KUBECONFIG_TOKEN}'
- name: other
  user:
    password: ${KUBECONFIG_PASSWORD}
contexts:
- name: main
  context: { cluster: c, user: u }`;

const KUBECONFIG = parse(KUBECONFIG_YAML);
const KUBECONFIG_JSON = JSON.stringify(KUBECONFIG);

export const toBase64 = (text: string | Buffer): string => Buffer.from(text).toString('base64');
const toUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const wrapLines = (text: string, separator: string): string => text.replaceAll(/.{76}/g, (line) => line + separator);
const indent = (text: string): string => text.replaceAll(/^/gm, '    ');
const BASE64 = toBase64(KUBECONFIG_YAML);
const REORDERED_YAML = `preferences: {}\n${stringify(Object.fromEntries(Object.entries(KUBECONFIG).toReversed()))}`;

export const ACCEPTED_FORMS: readonly (readonly [name: string, input: string])[] = [
  ['as YAML', KUBECONFIG_YAML],
  ['as JSON', KUBECONFIG_JSON],
  ['as indented JSON', JSON.stringify(KUBECONFIG, null, 2)],
  ['with a byte-order mark and CRLF', `\uFEFF${KUBECONFIG_YAML.replaceAll('\n', '\r\n')}\r\n`],
  ['with its keys in another order', REORDERED_YAML],
  ['with a quoted first key and last value', `"preferences": {}\n${KUBECONFIG_YAML}\n"note": "x"`],
  ['indented as a whole', indent(KUBECONFIG_YAML)],
  ['indented as a whole, with its keys in another order', indent(REORDERED_YAML)],
  ['with a code fence inside a value', `${KUBECONFIG_YAML}\nnote: |\n  \`\`\`\n  a\u00a0b\n  \`\`\``],
  ['in base64', BASE64],
  ['as JSON in base64', toBase64(KUBECONFIG_JSON)],
  ['in base64 with wrapped lines', wrapLines(BASE64, '\n')],
  ['in base64 with CRLF', wrapLines(BASE64, '\r\n')],
  ['in base64 of UTF-8 with a byte-order mark', toBase64(`\uFEFF${KUBECONFIG_YAML}`)],
  ['in base64 of UTF-16 with a byte-order mark', toBase64(toUtf16(`\uFEFF${KUBECONFIG_YAML}`))],
];

/** `cause` is a word or snippet by which the error names the mistake. */
export const REJECTED_FORMS: readonly (readonly [name: string, input: string, cause: string])[] = [
  ['in single quotes', `'${KUBECONFIG_YAML}'`, 'quotes'],
  ['in double quotes', `"${KUBECONFIG_YAML}"`, 'quotes'],
  ['in backticks', `\`${KUBECONFIG_YAML}\``, 'line 1'],
  ['as a JSON string', JSON.stringify(KUBECONFIG_YAML), 'quotes'],
  ['as `printf %q` writes it', `$'${KUBECONFIG_YAML.replaceAll("'", "\\'").replaceAll('\n', '\\n')}'`, 'quotes'],
  ['as `terraform output` prints it', `<<EOT\n${KUBECONFIG_YAML}\n\nEOT`, '-raw'],
  ['as `terraform output` prints it, in base64', toBase64(`<<EOT\n${KUBECONFIG_YAML}\n\nEOT\n`), '-raw'],
  ['with `\\n` for each line break', KUBECONFIG_YAML.replaceAll('\n', '\\n'), '`\\n`'],
  ['with `\\r\\n` for each line break', KUBECONFIG_YAML.replaceAll('\n', '\\r\\n'), '`\\n`'],
  ['with spaces for its line breaks', KUBECONFIG_YAML.replaceAll(/\s+/g, ' '), 'line breaks'],
  ['in a Markdown fence', `\`\`\`yaml\n${KUBECONFIG_YAML}\n\`\`\``, 'fence'],
  ['indented with no-break spaces', KUBECONFIG_YAML.replaceAll('\n  ', '\n\u00a0\u00a0'), 'U+00A0'],
  ['indented with tabs', KUBECONFIG_YAML.replaceAll('\n    ', '\n\t'), 'tabs'],
  ['as JSON in quotes', `'${KUBECONFIG_JSON}'`, 'quotes'],
  ['as JSON in a JSON string', JSON.stringify(KUBECONFIG_JSON), 'quotes'],
  ['as JSON with escaped quotes', KUBECONFIG_JSON.replaceAll('"', '\\"'), 'backslashes'],
  ['in base64 twice', toBase64(BASE64), 'base64'],
  ['in base64 five times', toBase64(toBase64(toBase64(toBase64(BASE64)))), 'base64'],
  ['in base64 under the heading of linode-cli', `kubeconfig\n${BASE64}`, 'base64'],
  ['in base64 in quotes', `"${BASE64}"`, 'quotes'],
  ["in base64 with zsh's trailing %", `${BASE64}%`, 'base64'],
  ['in base64 with `\\n` for each line break', wrapLines(BASE64, '\\n'), 'base64'],
  ['in base64url', Buffer.from(`${KUBECONFIG_YAML}\n# ???>>>`).toString('base64url'), 'base64'],
  ['in base64 of UTF-16 without a byte-order mark', toBase64(toUtf16(KUBECONFIG_YAML)), 'UTF-8'],
  ['in base64 of Latin-1', toBase64(Buffer.from(`${KUBECONFIG_YAML}\nuser: für`, 'latin1')), 'UTF-8'],
  ['with lists nested 100,000 deep', `${KUBECONFIG_YAML}\nx: ${'['.repeat(1e5)}${']'.repeat(1e5)}`, 'nested'],
  ['with blocks nested 20,000 deep', `${KUBECONFIG_YAML}\nx:\n${'- '.repeat(2e4)}a\ny: 1`, 'nested'],
  [
    'with expanding aliases',
    `${KUBECONFIG_YAML}\na: &a [x]\nb: &b [${'*a,'.repeat(50)}]\nc: [${'*b,'.repeat(50)}]`,
    'aliases',
  ],
  ['with an unknown alias', `${KUBECONFIG_YAML}\na: *${KUBECONFIG_TOKEN}`, 'anchor'],
];
