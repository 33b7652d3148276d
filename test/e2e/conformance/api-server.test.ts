import fs from 'node:fs';
import { describe } from 'vitest';
import {
  type AdminConnection,
  type ApiClient,
  createRawApiClient,
  type GrantedRbacRule,
  getBodyField,
} from '../../conformance/api-client.ts';
import { defineApiServerConformanceTests } from '../../conformance/api-server.ts';
import { defineStateStoreConformanceTests } from '../../conformance/store.ts';

interface AdminCredentials {
  readonly url: string;
  readonly ca: string;
  readonly token: string;
}

/** Creates a ServiceAccount with a generated name, binds it to a new Role with these rules, and returns its token. */
const createTokenWithRules = async (client: ApiClient, rules: readonly GrantedRbacRule[]): Promise<string> => {
  const { namespace } = client;
  const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
  const account = await client.post(accounts, { metadata: { generateName: 'limited-' } });
  const name = String(getBodyField(account.body, 'metadata', 'name'));
  await client.post(`${rbac}/roles`, { metadata: { name }, rules });
  await client.post(`${rbac}/rolebindings`, {
    metadata: { name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  });
  const tokenResponse = await client.post(`${accounts}/${name}/token`, {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    spec: {},
  });
  const token = getBodyField(tokenResponse.body, 'status', 'token');
  if (typeof token !== 'string') throw new Error(`the API server issued no token: ${tokenResponse.text}`);
  return token;
};

/** Gives each group of conformance tests a new namespace, whose name the API server generates. */
const connectToNewNamespace = async (): Promise<AdminConnection> => {
  const { url, ca, token } = JSON.parse(
    fs.readFileSync(process.env['CANARY_E2E_ENTRANCE'] ?? '', 'utf8'),
  ) as AdminCredentials;
  const connection = { url, ca, headers: { authorization: `Bearer ${token}` } };
  const namespaceResponse = await createRawApiClient({ ...connection, namespace: '' }).post('/api/v1/namespaces', {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { generateName: 'conformance-' },
  });
  const { metadata } = namespaceResponse.body as { metadata: { name: string } };
  const namespacedConnection = { ...connection, namespace: metadata.name };
  return {
    ...namespacedConnection,
    grant: (rules) => createTokenWithRules(createRawApiClient(namespacedConnection), rules),
  };
};

describe('a real API server', () => {
  defineApiServerConformanceTests(connectToNewNamespace);
  describe('rollout state and lock storage', () => defineStateStoreConformanceTests(connectToNewNamespace));
});
