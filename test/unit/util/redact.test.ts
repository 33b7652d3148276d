import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodePercentEncoding } from '../../../src/util/percent-encoding.ts';
import { createSecretFragmentRedactor, createSecretRedactor } from '../../../src/util/redact.ts';
import { cases } from '../../many.ts';

const SEEDED = { seed: 20_261_218, numRuns: cases(300, 2_000) };

describe('a text with secrets in it', () => {
  test('has none of them afterwards, whole, cut or in other letters', () => {
    const redact = createSecretRedactor(['Bearer Xk29fLq7Zw01mNb4', 's3cret']);

    expect(redact('sent Bearer Xk29fLq7Zw01mNb4 and s3cret')).toBe('sent *** and ***');
    expect(redact('`k29fLq7Zw01mN…` is not a name; did you mean `xk29flq7zw01mnb4`?')).toBe(
      '`***…` is not a name; did you mean `***`?',
    );
  });

  test('keeps every word that is none', () => {
    const text = 'the Bearer of İstanbul: `checkout` was not found';

    expect(createSecretRedactor(['Bearer Xk29fLq7Zw01mNb4', 'ab'])(text)).toBe(text);
    expect(createSecretFragmentRedactor(['checkout', 'not found'])(text)).toBe(text);
  });

  test('never shows twelve characters of one in a row', () => {
    const text = fc.string({ unit: fc.constantFrom('a', 'b', 'C', '1', ' '), minLength: 12, maxLength: 40 });

    fc.assert(
      fc.property(text, fc.array(text), fc.nat(20), (secret, around, cut) => {
        const hidden = createSecretFragmentRedactor([secret])(
          [...around, secret.slice(cut), secret].join('-'),
        ).toLowerCase();

        for (let at = 0; at + 12 <= secret.length; at += 1)
          expect(hidden).not.toContain(secret.slice(at, at + 12).toLowerCase());
      }),
      SEEDED,
    );
  });
});

describe('percent-encoding', () => {
  test('is taken away where there is any, and a `%` that is none stays', () => {
    expect(decodePercentEncoding('p%40ss')).toBe('p@ss');
    expect(decodePercentEncoding('100%%40%C3%A9%ff')).toBe('100%@é%ff');
  });
});
