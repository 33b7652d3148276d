import { expect, test } from 'vitest';
import { parseConfigToSpec } from '../../../src/config/read.ts';
import { listInputSecrets } from '../../../src/config/secrets/secrets.ts';
import { TEST_ADAPTER_CATALOG } from './fixtures.ts';

type Inputs = Readonly<Record<string, string>>;

const BASE_INPUTS = { image: 'ghcr.io/acme/checkout:1.4.2', deployment: 'checkout' };
const LOAD_URL_INPUTS = { load: '/', 'load-url': 'https://shop.example/', preview: 'header x-canary=always' };

const parseInputs = (inputs: Inputs) =>
  parseConfigToSpec({ inputs: { ...BASE_INPUTS, ...inputs }, unknownInputs: [], file: null }, TEST_ADAPTER_CATALOG);

const parseLoadSpec = (inputs: Inputs) => {
  const result = parseInputs(inputs);
  if (result.kind !== 'release') throw new Error(JSON.stringify(result));
  return result.spec.load;
};

test.each([
  ['/a', ['GET /a 5']],
  ['/batch?paths=/a,/b', ['GET /batch?paths=/a,/b 5']],
  ['/a, /b?ids=1,2', ['GET /a 2', 'GET /b?ids=1,2 2']],
  ['- { path: /a, method: HEAD }\n- { path: /b, method: POST }\n- /c', ['HEAD /a 1', 'POST /b 1', 'GET /c 1']],
  ['- /a\n- { path: /b, method: PUT, rate: 20 }', ['GET /a 5', 'PUT /b 20']],
  ['path: /a\nrate: 25', ['GET /a 25']],
])('parses `load` %j into methods, paths and rates', (load, expected) => {
  expect(
    parseLoadSpec({ load })?.requests.map(
      ({ method, path, requestsPerSecond }) => `${method} ${path} ${requestsPerSecond}`,
    ),
  ).toEqual(expected);
});

test('`load` alone counts as analysis, and `skip-analysis` disables it and its related inputs', () => {
  expect(parseInputs({ load: '/' }).warnings).toEqual([]);
  expect(parseLoadSpec({ ...LOAD_URL_INPUTS, 'load-headers': 'X-Key: a', 'skip-analysis': 'true' })).toBeUndefined();
});

test('`load-url` allows a higher rate and `Authorization`', () => {
  const load = parseLoadSpec({
    ...LOAD_URL_INPUTS,
    load: '{ path: /, rate: 100 }',
    'load-headers': 'Authorization: Bearer abc',
  });

  expect(load).toMatchObject({ url: 'https://shop.example', headers: [['Authorization', 'Bearer abc']] });
});

test.each<[string, Inputs, string]>([
  ['rates above the cap', { load: '- { path: /a, rate: 21 }\n- /b' }, 'load'],
  ['a rate above the cap of `load-url`', { ...LOAD_URL_INPUTS, load: '{ path: /, rate: 101 }' }, 'load'],
  ['too many entries', { load: '- /a\n'.repeat(11) }, 'load'],
  ['a body without a method', { load: '{ path: /a, body: x }' }, 'load'],
  ['an unknown method', { load: 'CONNECT /a' }, 'load'],
  ['a URL as the path', { load: 'https://shop.example/a' }, 'load'],
  ['a path that leaves the pod', { load: '/a/../b' }, 'load'],
  ['no path', { load: '{ rate: 1 }' }, 'load'],
  ['an unknown key', { load: '{ path: /a, rps: 1 }' }, 'load'],
  ['a header that the API server drops', { load: '/', 'load-headers': 'Authorization: Bearer abc' }, 'load-headers'],
  ['headers without `load`', { 'load-headers': 'X-Key: abc' }, 'load-headers'],
  ['`load-url` without `preview`', { ...LOAD_URL_INPUTS, preview: '' }, 'load-url'],
  ['credentials in `load-url`', { ...LOAD_URL_INPUTS, 'load-url': 'https://mona:hunter2@shop.example' }, 'load-url'],
])('rejects %s with `invalid-load`', (_description, inputs, file) => {
  const result = parseInputs(inputs);

  expect(result).toMatchObject({ issues: [{ rule: 'invalid-load', position: { file } }] });
  expect(JSON.stringify(result.kind === 'invalid' && result.issues)).not.toMatch(/hunter2|Bearer abc/);
});

test.each(['/a', '{ path: /a, rate: 25 }'])(
  'invalid rates next to `%s` do not also exceed the maximum rate',
  (entry) => {
    const result = parseInputs({ load: `- ${entry}\n${'- { path: /b, rate: 0 }\n'.repeat(5)}` });

    expect(result).toMatchObject({ issues: Array(5).fill({ rule: 'invalid-type' }) });
  },
);

test('masks the values of `load-headers`', () => {
  expect(listInputSecrets({ 'load-headers': 'X-Api-Key: k3y-of-the-load' })).toContain('k3y-of-the-load');
});
