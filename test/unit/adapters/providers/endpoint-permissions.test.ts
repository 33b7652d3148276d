import { expect, test } from 'vitest';
import { listEndpointPermissions } from '../../../../src/adapters/providers/web/index.ts';
import { parseConfigToSpec } from '../../../../src/config/read.ts';
import { TEST_ADAPTER_CATALOG, VALID_INPUTS } from '../../config/fixtures.ts';

test.each([
  ['service://shop/dispatcher:8080/stats', 'dispatcher:8080'],
  ['service://shop/https:dispatcher:8443/stats?of={{service}}', 'https:dispatcher:8443'],
  ['service://shop/{{service}}:8080/stats', undefined],
])('the services/proxy permission for %s has the resource name %s', (url, name) => {
  const metrics = JSON.stringify([{ name: 'queue', url, query: '$.length', max: 5 }]);
  const result = parseConfigToSpec(
    { inputs: { ...VALID_INPUTS, metrics }, unknownInputs: [], file: null },
    TEST_ADAPTER_CATALOG,
  );
  if (result.kind !== 'release') throw new Error(JSON.stringify(result));

  expect(
    listEndpointPermissions(result.spec, 'shop').map((permission) => [permission.resource, permission.resourceName]),
  ).toEqual([['services/proxy', name]]);
});
