import { expect, test } from 'vitest';
import { parseKubeStatus } from '../../../../src/kube/client/responses.ts';

test.each([
  ['JSON', JSON.stringify({ env: [{ name: 'KEY', value: 'of "ours": \\' }], more: '"x'.repeat(300_000) })],
  ['a map of Go', 'map[KEY:ours]'],
])('an object that the API server quotes whole, as %s, is left out, and why it was refused is kept', (_, object) => {
  const said = `Invalid value: ${JSON.stringify(object)}: quantities must match`;
  const details = { causes: [{ field: 'patch', message: said }] };
  const status = { kind: 'Status', apiVersion: 'v1', message: ` "" is invalid: patch: ${said}`, details };

  expect(parseKubeStatus(JSON.stringify(status))).toEqual({
    message: 'quantities must match',
    causes: [{ field: 'patch', message: 'quantities must match' }],
  });
});

test('the value of one field is quoted as the API server does', () => {
  const message = 'spec.replicas: Invalid value: "-1": must be positive';

  expect(parseKubeStatus(JSON.stringify({ kind: 'Status', apiVersion: 'v1', message }))?.message).toBe(message);
});
