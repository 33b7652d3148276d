import { describe, expect, test } from 'vitest';
import { classifyKubeconfigInput, decodeTextFile } from '../../../../src/kube/kubeconfig/text.ts';

const YAML = `apiVersion: v1
kind: Config
current-context: main
clusters:
- name: c
  cluster: { server: "https://k8s.example" }
users:
- name: u
  user:
    token: 't0k3n-s3cr3t-v4lue'
contexts:
- name: main
  context: { cluster: c, user: u }`;
const JSON_TEXT = JSON.stringify({ apiVersion: 'v1', kind: 'Config', clusters: [], users: [{ name: 'a"b\nc' }] });

const base64 = (text: string | Buffer): string => Buffer.from(text).toString('base64');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const wrapped = (text: string, width: number, by: string): string =>
  text.replaceAll(new RegExp(`.{${width}}`, 'g'), (line) => line + by);

describe('a kubeconfig as people and shells leave it is read back', () => {
  test.each<[string, string]>([
    ['as it is', YAML],
    ['with spaces, newlines and a byte-order mark around', `\uFEFF\n ${YAML}\n\n`],
    ['in single quotes', `'${YAML}'`],
    ['in double quotes, with what was in it left alone', `"${YAML}"`],
    ['as a JSON string', JSON.stringify(YAML)],
    ['as printf %q writes it', `$'${YAML.replaceAll("'", "\\'").replaceAll('\n', '\\n')}'`],
    ['as terraform output prints it', `<<EOT\n${YAML}\n\nEOT`],
    ['as terraform output prints it, in base64', base64(`<<EOT\n${YAML}\n\nEOT\n`)],
    ['with \\n written out', YAML.replaceAll('\n', '\\n')],
    ['with \\r\\n written out', YAML.replaceAll('\n', '\\r\\n')],
    ['with the indent of a workflow, of which the first line lost its own', YAML.replaceAll('\n', '\n    ')],
    ['as base64', base64(YAML)],
    ['as base64 of a text that ends with a newline', base64(`${YAML}\n`)],
    ['as base64, 76 characters a line', wrapped(base64(YAML), 76, '\n')],
    ['as base64 with Windows newlines', wrapped(base64(YAML), 64, '\r\n')],
    ['as base64 whose newlines became spaces', wrapped(base64(YAML), 64, ' ')],
    ['as base64 whose newlines were written out', wrapped(base64(YAML), 64, '\\n')],
    ['as base64 for URLs', Buffer.from(YAML).toString('base64url')],
    ['as base64 without its padding', base64(YAML).replace(/=+$/, '')],
    ['as base64 in quotes', `"${base64(YAML)}"`],
    ['as base64 that a shell marked as a line without an end', `${base64(YAML)}%`],
    ['as base64 twice, out of a Secret', base64(base64(YAML))],
    ['as base64 of UTF-16, as PowerShell has it', base64(utf16(YAML))],
    ['as base64 of UTF-16 with a byte-order mark', base64(utf16(`\uFEFF${YAML}`))],
    ['as base64 of a text with a byte-order mark', base64(`\uFEFF${YAML}`)],
  ])('%s', (_name, given) => {
    expect(classifyKubeconfigInput(given)).toEqual({ kind: 'content', text: YAML });
  });

  test.each<[string, string]>([
    ['as it is', JSON_TEXT],
    ['in quotes', `'${JSON_TEXT}'`],
    ['with its quotes escaped', JSON_TEXT.replaceAll('\\', '\\\\').replaceAll('"', '\\"')],
    ['as a JSON string', JSON.stringify(JSON_TEXT)],
    ['as base64', base64(JSON_TEXT)],
  ])('JSON: %s', (_name, given) => {
    expect(classifyKubeconfigInput(given)).toEqual({ kind: 'content', text: JSON_TEXT });
  });

  test('a document whose first and last words are in quotes keeps them', () => {
    const text = '"apiVersion": v1\n"clusters": []\n"current-context": "main"';

    expect(classifyKubeconfigInput(text)).toEqual({ kind: 'content', text });
  });
});

describe('what cannot be read back says what was probably done to it, and quotes nothing', () => {
  test.each<[string, string, string]>([
    ['lost newlines', YAML.replaceAll(/\s+/g, ' '), 'line breaks were lost'],
    ['newlines that were cut out', YAML.replaceAll('\n', ''), 'line breaks were lost'],
    ['base64 of a text without newlines', base64(YAML.replaceAll(/\s+/g, ' ')), 'line breaks were lost'],
    ['lost quotes', JSON_TEXT.replaceAll('"', ''), 'JSON quotes were stripped'],
    ['a token', `eyJhbGciOiJSUzI1NiJ9.${'a'.repeat(300)}.c2ln`, 'a bare token'],
    ['a certificate', '-----BEGIN CERTIFICATE-----\nMII\n-----END CERTIFICATE-----', 'a certificate or key'],
    ['base64 of something else', base64(Buffer.alloc(200, 0xfe)), 'looks like base64'],
    ['the end of base64', base64(YAML).slice(101), 'looks like base64'],
    ['anything that is too long', 'x/y.z/'.repeat(1_000), 'too long to be a path'],
  ])('%s', (_name, given, words) => {
    expect(classifyKubeconfigInput(given)).toEqual({ kind: 'damaged', why: expect.stringContaining(words) });
  });
});

describe('a path stays one', () => {
  test.each([
    'kubeconfig',
    'kubeconfigproductioneast',
    'runner/work/temp/kubeconfig',
    '/home/runner/work/_temp/kubeconfig_1700000000',
    `/var/${'lib/runner/'.repeat(20)}config`,
    'checkout/deploy/environments/production/eu-west-1/clusters/shop-and-checkout/kubeconfig',
    '~/.kube/config',
    '$HOME/.kube/config',
    'C:\\Users\\runneradmin\\.kube\\config',
    'C:\\users\\new\\runner\\config',
    '/a/config:/home/users:/kind:/clusters',
    'D:\\a\\_temp\\6f590200-2b3e-4c1a-9d5e-0123456789ab',
  ])('%s', (path) => {
    expect(classifyKubeconfigInput(path)).toEqual({ kind: 'path', path });
  });

  test('in quotes too, which are taken off', () => {
    expect(classifyKubeconfigInput("'~/.kube/config'")).toEqual({ kind: 'path', path: '~/.kube/config' });
  });
});

test('bytes are text in UTF-8 or UTF-16, or none', () => {
  const big = Buffer.from(utf16('users: 1')).swap16();

  expect(decodeTextFile(Buffer.from('\uFEFFusers: é'))).toBe('users: é');
  expect(decodeTextFile(big)).toBe('users: 1');
  expect(decodeTextFile(utf16('users: 1'))).toBe('users: 1');
  expect(decodeTextFile(Buffer.from([0x1f, 0x8b, 8, 1]))).toBeNull();
  expect(decodeTextFile(Buffer.alloc(0))).toBe('');
});
