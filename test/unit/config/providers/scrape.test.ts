import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseRouterScrapeInput, parseScrapeInput } from '../../../../src/config/providers/scrape.ts';
import { parseConfigToSpec } from '../../../../src/config/read.ts';
import { TEST_ADAPTER_CATALOG, VALID_INPUTS } from '../fixtures.ts';

const PROPERTY_OPTIONS = { seed: 20_261_121, numRuns: 3_000 };

const anyPort = fc.oneof(
  fc.integer({ min: 1, max: 65_535 }).map(String),
  fc.stringMatching(/^[a-z][a-z0-9-]{0,12}[a-z0-9]$/),
);
const anyPathSegment = fc.stringMatching(/^[A-Za-z0-9_~!$&'()*+,;=:@-]{1,12}$/);
const anyPath = fc.array(anyPathSegment, { minLength: 1, maxLength: 4 }).map((segments) => `/${segments.join('/')}`);
const anyHostilePath = fc
  .array(fc.constantFrom('/', '..', '.', '%2e', '%2F', '\\', '?', '#', '@', ':', 'a', ' ', '\n', 'é'), {
    maxLength: 12,
  })
  .map((pieces) => pieces.join(''));

describe('scrape address inputs', () => {
  test('parses the port and path of `scrape`, and defaults the path to /metrics', async () => {
    await fc.assert(
      fc.property(anyPort, fc.option(anyPath), (port, path) => {
        expect(parseScrapeInput(`:${port}${path ?? ''}`)).toEqual({
          ok: true,
          value: { kind: 'port', port, path: path ?? '/metrics' },
        });
      }),
      PROPERTY_OPTIONS,
    );
  });

  test("parses the namespace, Service, port and path of a router's scrape address", async () => {
    await fc.assert(
      fc.property(anyPort, fc.option(anyPath), (port, path) => {
        expect(parseRouterScrapeInput(`service://edge/traefik:${port}${path ?? ''}`)).toEqual({
          ok: true,
          value: { namespace: 'edge', service: 'traefik', port, path: path ?? '/metrics' },
        });
      }),
      PROPERTY_OPTIONS,
    );
  });

  test('parses `off` as no scraping, and accepts `auto` for pods but not for a router', () => {
    expect([parseScrapeInput('off'), parseRouterScrapeInput('off'), parseScrapeInput('auto')]).toEqual([
      { ok: true, value: null },
      { ok: true, value: null },
      { ok: true, value: { kind: 'auto' } },
    ]);
    expect(parseRouterScrapeInput('auto').ok).toBe(false);
  });

  test('an accepted scrape path never escapes the pod proxy URL', async () => {
    await fc.assert(
      fc.property(anyHostilePath, (text) => {
        for (const result of [
          parseScrapeInput(`:9102/${text}`),
          parseRouterScrapeInput(`service://edge/traefik:9102/${text}`),
        ]) {
          if (!result.ok || result.value === null || !('path' in result.value)) continue;
          const url = new URL(`http://pod/proxy${result.value.path}`);
          expect([url.host, url.search, url.hash]).toEqual(['pod', '', '']);
          expect(url.pathname).toBe(`/proxy${result.value.path}`);
          expect(decodeURIComponent(url.pathname)).toBe(url.pathname);
        }
      }),
      PROPERTY_OPTIONS,
    );
  });

  test.each([
    ':9102/..',
    ':9102/a/../b',
    ':9102/./b',
    ':9102/%2e%2e/b',
    ':9102/..%2fb',
    ':9102/a\\..\\b',
    ':9102//b',
    ':9102/a?b',
    ':9102/a#b',
    ':9102/a\nb',
    ':9102 /a',
    ':0',
    ':65536',
    ':/metrics',
    '',
  ])('rejects the scrape address %j', (text) => {
    expect(parseScrapeInput(text).ok).toBe(false);
  });
});

test('`scrape: off` is not reported as an unused endpoint', () => {
  const inputs = {
    ...VALID_INPUTS,
    scrape: 'off',
    metrics: '- { name: a, query: \'max(a{pod=~"{{pods}}"})\', max: 1 }',
  };

  const result = parseConfigToSpec({ inputs, unknownInputs: [], file: null }, TEST_ADAPTER_CATALOG);

  expect(result).toMatchObject({ spec: { providers: { podScrape: null, isPodScrapeOff: true } }, warnings: [] });
});
