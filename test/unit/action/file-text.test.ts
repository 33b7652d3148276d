import { expect, test } from 'vitest';
import { decodeUserFile } from '../../../src/bootstrap/files/workspace-file.ts';

const TEXT = 'kind: Deployment\nenv: Café\n';
const utf16 = Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(TEXT, 'utf16le')]);

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16, as `>` of PowerShell writes it', utf16],
  ['UTF-16 with the other byte first', Buffer.from(utf16).swap16()],
  ['UTF-16 without a mark', utf16.subarray(2)],
])('a file in %s is read', (_, bytes) => {
  expect(decodeUserFile(bytes)).toEqual({ ok: true, value: TEXT });
});

test('lines that end with a carriage return alone, or before the line feed, are lines', () => {
  expect(decodeUserFile(Buffer.from('# how\rkind: Deployment\r\na: b\n'))).toEqual({
    ok: true,
    value: '# how\nkind: Deployment\r\na: b\n',
  });
});

test('a letter that UTF-8 does not have is refused with its line, and not read as another one', () => {
  const read = decodeUserFile(Buffer.from(TEXT, 'latin1'));

  expect(read).toMatchObject({ ok: false, problem: expect.stringContaining('is not UTF-8 (line 2 ') });
});

test('half a letter of UTF-16 is refused too', () => {
  expect(decodeUserFile(utf16.subarray(0, -1))).toMatchObject({ ok: false });
});
