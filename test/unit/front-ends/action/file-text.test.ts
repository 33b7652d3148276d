import { expect, test } from 'vitest';
import { decodeUserFile } from '../../../../src/front-ends/bootstrap/files/workspace-file.ts';

const NON_ASCII_YAML = 'kind: Deployment\nenv: Café\n';
const UTF16_WITH_BOM = Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(NON_ASCII_YAML, 'utf16le')]);

test.each([
  ['UTF-8', Buffer.from(NON_ASCII_YAML)],
  ['UTF-8 with a BOM', Buffer.from(`\uFEFF${NON_ASCII_YAML}`)],
  ["UTF-16 with a BOM, as PowerShell's `>` writes it", UTF16_WITH_BOM],
  ['big-endian UTF-16', Buffer.from(UTF16_WITH_BOM).swap16()],
])('decodes a file in this encoding: %s', (_, bytes) => {
  expect(decodeUserFile(bytes)).toEqual({ ok: true, value: NON_ASCII_YAML });
});

test('converts a lone CR to a newline, and keeps CRLF line endings', () => {
  expect(decodeUserFile(Buffer.from('# how\rkind: Deployment\r\na: b\n'))).toEqual({
    ok: true,
    value: '# how\nkind: Deployment\r\na: b\n',
  });
});

test('rejects a file that is not valid UTF-8, and names the line', () => {
  const result = decodeUserFile(Buffer.from(NON_ASCII_YAML, 'latin1'));

  expect(result).toMatchObject({ ok: false, problem: expect.stringContaining('is not UTF-8 (line 2 ') });
});

test('rejects UTF-16 without a BOM', () => {
  expect(decodeUserFile(UTF16_WITH_BOM.subarray(2))).toMatchObject({
    problem: expect.stringContaining('byte-order mark'),
  });
});

test('keeps a replacement character that a valid file contains', () => {
  expect(decodeUserFile(Buffer.from('a: \uFFFD'))).toEqual({ ok: true, value: 'a: \uFFFD' });
});

test('rejects undecodable bytes in a file that also contains a replacement character', () => {
  expect(decodeUserFile(Buffer.concat([Buffer.from('a: \uFFFD'), Uint8Array.of(0xe9)]))).toMatchObject({ ok: false });
});

test('rejects a UTF-16 file that ends in the middle of a character', () => {
  expect(decodeUserFile(UTF16_WITH_BOM.subarray(0, -1))).toMatchObject({ ok: false });
});
