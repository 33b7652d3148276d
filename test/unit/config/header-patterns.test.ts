import * as fc from 'fast-check';
import { RE2JS } from 're2js';
import { describe, expect, test } from 'vitest';
import { nginxPreviewFields } from '../../../src/adapters/routers/nginx/preview.ts';
import { buildHeaderPatternRegex } from '../../../src/base/model/header-pattern.ts';
import { headerRoutingSchema } from '../../../src/base/model/header-routing.ts';
import { parseHeaderRoutingInput } from '../../../src/config/release/header-routing.ts';

describe('header patterns in `preview` and `match`', () => {
  test.each([
    ['prefix', 'Shop/2.1 (beta', 'Shop/2.1 (beta'],
    ['regex', '.*Firefox.*', 'Firefox'],
    ['regex', '^(qa|dev)-\\d{2,4}$', 'qa-00'],
    ['regex', '(?i)[\\w-.]+@acme\\.com', 'a@acme.com'],
    ['regex', '.+\\bbeta', '-beta'],
    ['regex', "it's|ok", 'ok'],
    ['regex', `${'('.repeat(60)}a${')+'.repeat(60)}`, 'a'],
  ])('accepts the %s %s, and finds the example %s', (type, text, value) => {
    expect(parseHeaderRoutingInput(`header x-user ${type} ${text}`)).toEqual({
      ok: true,
      value: { kind: 'header', name: 'x-user', value, pattern: { type, text } },
    });
  });

  test.each([
    ['header prefix=always', 'prefix', 'always'],
    ['header regex=prefix', 'regex', 'prefix'],
    ['header x-plan=regex', 'x-plan', 'regex'],
  ])('reads `%s` as an exact match', (text, name, value) => {
    expect(parseHeaderRoutingInput(text)).toEqual({ ok: true, value: { kind: 'header', name, value } });
  });

  test.each([
    '.*',
    'a|',
    'a)|(b',
    '(?=a)a',
    '(a)\\1',
    'a++',
    'a{,3}',
    'ab{0}',
    '\\Qa',
    '\\pL',
    '[[:alpha:]]',
    '[]a]',
    'a(?i)b',
    '(?P<n>a)',
    '^*a',
    'a^b',
    'a\nb',
    'é',
    '"a"',
    "it's",
    '(a{30}){30}',
    'a'.repeat(257),
  ])('rejects the regex %j', (text) => {
    expect(parseHeaderRoutingInput(`header x-user regex ${text}`).ok).toBe(false);
  });

  test.each([
    'header x prefix',
    'header x prefix a*',
    'header x prefix $USER',
    'header host prefix a',
    'header cookie prefix a',
    'cookie a regex b',
  ])('rejects `%s`', (text) => {
    expect(parseHeaderRoutingInput(text).ok).toBe(false);
  });

  test("a search with the route's regex selects the same values as a full match with the user's", async () => {
    const tokens =
      String.raw`a b , ; " - . \. \\ \d | ( ) (a|b) [^a] [\d-a] [,-a] ["&&] * + ? {2} {0,2} {1,3} {2,} ^ $ \b`.split(
        ' ',
      );
    const sources = fc.tuple(
      fc.constantFrom('', '(?i)'),
      fc.string({ unit: fc.constantFrom(...tokens), minLength: 1, maxLength: 5 }),
    );
    const values = fc.array(fc.string({ unit: fc.constantFrom(...'abA1,;"-.&\\'), maxLength: 3 }), { minLength: 30 });
    await fc.assert(
      fc.property(sources, values, (parts, otherValues) => {
        const text = parts.join('');
        const headerRouting = parseHeaderRoutingInput(`header x regex ${text}`);
        fc.pre(headerRouting.ok);
        const regex = buildHeaderPatternRegex({ type: 'regex', text });
        const annotation = String(
          nginxPreviewFields.listEnablingFields(headerRouting.value).find(([key]) => key.endsWith('-pattern'))?.[1],
        );
        const reference = RE2JS.compile(text);
        const samples = [...otherValues, ...[1, 2, 3, 4].map((count) => headerRouting.value.value.repeat(count))];

        expect(headerRoutingSchema.safeParse(headerRouting.value).success).toBe(true);
        expect(reference.matches(headerRouting.value.value)).toBe(true);
        expect(annotation).not.toMatch(/[,;"]/);
        for (const written of [regex, annotation])
          expect(samples.filter((value) => new RegExp(written).test(value))).toEqual(
            samples.filter((value) => reference.matches(value)),
          );
      }),
      { numRuns: 300 },
    );
  });
});
