import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decodePercentEncoding } from '../../../../src/base/util/percent-encoding.ts';
import { createSecretFragmentRedactor, createSecretRedactor } from '../../../../src/base/util/redact.ts';
import { chooseCaseCount } from '../../../case-sampling.ts';

const PROPERTY_OPTIONS = { seed: 20_261_218, numRuns: chooseCaseCount(300, 2_000) };

describe('secret redaction', () => {
  test('redacts a secret that appears whole, truncated or in a different case', () => {
    const redact = createSecretRedactor(['Bearer Xk29fLq7Zw01mNb4', 's3cret']);

    expect(redact('sent Bearer Xk29fLq7Zw01mNb4 and s3cret')).toBe('sent *** and ***');
    expect(redact('`k29fLq7Zw01mN…` is not a name; did you mean `xk29flq7zw01mnb4`?')).toBe(
      '`***…` is not a name; did you mean `***`?',
    );
  });

  test('does not redact ordinary words or very short secrets', () => {
    const text = 'the Bearer of İstanbul: `checkout` was not found';

    expect(createSecretRedactor(['Bearer Xk29fLq7Zw01mNb4', 'ab'])(text)).toBe(text);
    expect(createSecretFragmentRedactor(['checkout', 'not found'])(text)).toBe(text);
  });

  test('never leaves twelve consecutive characters of a secret visible', async () => {
    const anyText = fc.string({ unit: fc.constantFrom('a', 'b', 'C', '1', ' '), minLength: 12, maxLength: 40 });

    await fc.assert(
      fc.property(anyText, fc.array(anyText), fc.nat(20), (secret, otherTexts, cutOffset) => {
        const redacted = createSecretFragmentRedactor([secret])(
          [...otherTexts, secret.slice(cutOffset), secret].join('-'),
        ).toLowerCase();

        for (let start = 0; start + 12 <= secret.length; start += 1)
          expect(redacted).not.toContain(secret.slice(start, start + 12).toLowerCase());
      }),
      PROPERTY_OPTIONS,
    );
  });
});

describe('decodePercentEncoding', () => {
  test('decodes valid percent escapes, and leaves invalid ones unchanged', () => {
    expect(decodePercentEncoding('p%40ss')).toBe('p@ss');
    expect(decodePercentEncoding('100%%40%C3%A9%ff')).toBe('100%@é%ff');
  });
});
