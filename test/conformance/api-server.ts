import { describe } from 'vitest';
import { defineApiAccessTests } from './api-access.ts';
import type { AdminConnection, ApiClient } from './api-client.ts';
import { createRawApiClient } from './api-client.ts';
import { defineApiFieldManagerTests } from './api-field-managers.ts';
import { defineApiKindTests } from './api-kinds.ts';
import { defineApiListAndWatchTests } from './api-lists.ts';
import { defineRbacResourceNamesTests } from './api-names.ts';
import { defineApiWriteTests } from './api-writes.ts';

/**
 * Tests the API server behaviour that this project relies on, over plain HTTP. Both the sandbox and a real
 * kube-apiserver run these tests, so the sandbox cannot drift. Needs the Gateway API CRDs. `connect` is called once for
 * each group of tests.
 */
export const defineApiServerConformanceTests = (connect: () => Promise<AdminConnection>): void => {
  const connectClient = (): Promise<ApiClient> => connect().then(createRawApiClient);
  describe('API server writes', () => defineApiWriteTests(connectClient));
  describe('defaults and validation of each kind', () => defineApiKindTests(connectClient));
  describe('field managers', () => defineApiFieldManagerTests(connectClient));
  describe('lists and watches', () => defineApiListAndWatchTests(connectClient));
  describe('authentication, authorisation and discovery', () => defineApiAccessTests(connectClient));
  describe('RBAC permissions limited by resourceNames', () => defineRbacResourceNamesTests(connect));
};
