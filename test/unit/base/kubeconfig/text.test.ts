import { describe, expect, test } from 'vitest';
import { classifyKubeconfigInput, decodeTextFile } from '../../../../src/base/kubeconfig/text.ts';

const KUBECONFIG_YAML = `apiVersion: v1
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
const KUBECONFIG_JSON = JSON.stringify({ apiVersion: 'v1', kind: 'Config', clusters: [], users: [{ name: 'a"b\nc' }] });

const toBase64 = (text: string | Buffer): string => Buffer.from(text).toString('base64');
const toUtf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const wrapLines = (text: string, width: number, separator: string): string =>
  text.replaceAll(new RegExp(`.{${width}}`, 'g'), (line) => line + separator);

describe('a kubeconfig that a shell or editor has mangled', () => {
  test.each<[string, string]>([
    ['unchanged', KUBECONFIG_YAML],
    ['with surrounding spaces, newlines and a byte-order mark', `\uFEFF\n ${KUBECONFIG_YAML}\n\n`],
    ['in single quotes', `'${KUBECONFIG_YAML}'`],
    ['in double quotes, with unescaped content', `"${KUBECONFIG_YAML}"`],
    ['as a JSON string', JSON.stringify(KUBECONFIG_YAML)],
    ['as printf %q writes it', `$'${KUBECONFIG_YAML.replaceAll("'", "\\'").replaceAll('\n', '\\n')}'`],
    ['as terraform output prints it', `<<EOT\n${KUBECONFIG_YAML}\n\nEOT`],
    ['as terraform output prints it, in base64', toBase64(`<<EOT\n${KUBECONFIG_YAML}\n\nEOT\n`)],
    ['with a literal \\n for each newline', KUBECONFIG_YAML.replaceAll('\n', '\\n')],
    ['with a literal \\r\\n for each newline', KUBECONFIG_YAML.replaceAll('\n', '\\r\\n')],
    ['with a workflow’s indent on all lines but the first', KUBECONFIG_YAML.replaceAll('\n', '\n    ')],
    ['as base64', toBase64(KUBECONFIG_YAML)],
    ['as base64 of a text that ends with a newline', toBase64(`${KUBECONFIG_YAML}\n`)],
    ['as base64, 76 characters a line', wrapLines(toBase64(KUBECONFIG_YAML), 76, '\n')],
    ['as base64 with Windows newlines', wrapLines(toBase64(KUBECONFIG_YAML), 64, '\r\n')],
    ['as base64 whose newlines became spaces', wrapLines(toBase64(KUBECONFIG_YAML), 64, ' ')],
    ['as base64 with a literal \\n for each newline', wrapLines(toBase64(KUBECONFIG_YAML), 64, '\\n')],
    ['as base64url', Buffer.from(KUBECONFIG_YAML).toString('base64url')],
    ['as base64 without its padding', toBase64(KUBECONFIG_YAML).replace(/=+$/, '')],
    ['as base64 in quotes', `"${toBase64(KUBECONFIG_YAML)}"`],
    ['as base64 with zsh’s trailing %', `${toBase64(KUBECONFIG_YAML)}%`],
    ['as base64 twice, as copied from a Secret', toBase64(toBase64(KUBECONFIG_YAML))],
    ['as base64 of UTF-16, as PowerShell encodes it', toBase64(toUtf16(KUBECONFIG_YAML))],
    ['as base64 of UTF-16 with a byte-order mark', toBase64(toUtf16(`\uFEFF${KUBECONFIG_YAML}`))],
    ['as base64 of a text with a byte-order mark', toBase64(`\uFEFF${KUBECONFIG_YAML}`)],
  ])('recovers a YAML kubeconfig given %s', (_name, input) => {
    expect(classifyKubeconfigInput(input)).toEqual({ kind: 'content', text: KUBECONFIG_YAML });
  });

  test.each<[string, string]>([
    ['unchanged', KUBECONFIG_JSON],
    ['in quotes', `'${KUBECONFIG_JSON}'`],
    ['with its quotes escaped', KUBECONFIG_JSON.replaceAll('\\', '\\\\').replaceAll('"', '\\"')],
    ['as a JSON string', JSON.stringify(KUBECONFIG_JSON)],
    ['as base64', toBase64(KUBECONFIG_JSON)],
  ])('recovers a JSON kubeconfig given %s', (_name, input) => {
    expect(classifyKubeconfigInput(input)).toEqual({ kind: 'content', text: KUBECONFIG_JSON });
  });

  test('keeps the quotes of a kubeconfig that merely starts and ends with a quoted word', () => {
    const text = '"apiVersion": v1\n"clusters": []\n"current-context": "main"';

    expect(classifyKubeconfigInput(text)).toEqual({ kind: 'content', text });
  });
});

describe('a kubeconfig that cannot be recovered', () => {
  test.each<[string, string, string]>([
    ['newlines replaced by spaces', KUBECONFIG_YAML.replaceAll(/\s+/g, ' '), 'line breaks were lost'],
    ['newlines removed', KUBECONFIG_YAML.replaceAll('\n', ''), 'line breaks were lost'],
    ['base64 of a text without newlines', toBase64(KUBECONFIG_YAML.replaceAll(/\s+/g, ' ')), 'line breaks were lost'],
    ['lost quotes', KUBECONFIG_JSON.replaceAll('"', ''), 'JSON quotes were stripped'],
    ['a token', `eyJhbGciOiJSUzI1NiJ9.${'a'.repeat(300)}.c2ln`, 'a bare token'],
    ['a certificate', '-----BEGIN CERTIFICATE-----\nMII\n-----END CERTIFICATE-----', 'a certificate or key'],
    ['base64 of something else', toBase64(Buffer.alloc(200, 0xfe)), 'looks like base64'],
    ['base64 with its start cut off', toBase64(KUBECONFIG_YAML).slice(101), 'looks like base64'],
    ['text that is too long for a path', 'x/y.z/'.repeat(1_000), 'too long to be a path'],
  ])('explains the likely cause of a damaged kubeconfig: %s', (_name, input, expectedText) => {
    expect(classifyKubeconfigInput(input)).toEqual({ kind: 'damaged', why: expect.stringContaining(expectedText) });
  });
});

describe('a kubeconfig path', () => {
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
  ])('treats the `kubeconfig` input %s as a path', (path) => {
    expect(classifyKubeconfigInput(path)).toEqual({ kind: 'path', path });
  });

  test('strips the quotes around a kubeconfig path', () => {
    expect(classifyKubeconfigInput("'~/.kube/config'")).toEqual({ kind: 'path', path: '~/.kube/config' });
  });
});

test('decodeTextFile decodes UTF-8 and UTF-16, and returns null for binary data', () => {
  const bigEndian = Buffer.from(toUtf16('users: 1')).swap16();

  expect(decodeTextFile(Buffer.from('\uFEFFusers: é'))).toBe('users: é');
  expect(decodeTextFile(bigEndian)).toBe('users: 1');
  expect(decodeTextFile(toUtf16('users: 1'))).toBe('users: 1');
  expect(decodeTextFile(Buffer.from([0x1f, 0x8b, 8, 1]))).toBeNull();
  expect(decodeTextFile(Buffer.alloc(0))).toBe('');
});
