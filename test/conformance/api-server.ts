import { describe } from 'vitest';
import { accessRules } from './api-access.ts';
import type { ApiClient, Entrance } from './api-client.ts';
import { apiClient } from './api-client.ts';
import { kindRules } from './api-kinds.ts';
import { listAndWatchRules } from './api-lists.ts';
import { namedRights } from './api-names.ts';
import { writeRules } from './api-writes.ts';

/**
 * Tests the API server behaviour that this project relies on, over plain HTTP. Both the sandbox and a real
 * kube-apiserver run these tests, so the sandbox cannot drift. Needs the Gateway API CRDs. `connect` is called once for
 * each group of tests.
 */
export const apiServerConformance = (connect: () => Promise<Entrance>): void => {
  const connectClient = (): Promise<ApiClient> => connect().then(apiClient);
  describe('API server writes', () => writeRules(connectClient));
  describe('defaults and validation of each kind', () => kindRules(connectClient));
  describe('lists and watches', () => listAndWatchRules(connectClient));
  describe('authentication, authorisation and discovery', () => accessRules(connectClient));
  describe('RBAC permissions limited by resourceNames', () => namedRights(connect));
};
