import { afterAll, beforeAll, describe } from 'vitest';
import type { AdminConnection, GrantedRbacRule } from '../../conformance/api-client.ts';
import { defineApiServerConformanceTests } from '../../conformance/api-server.ts';
import { defineStateStoreConformanceTests } from '../../conformance/store.ts';
import type { SandboxCluster } from '../../sandbox/cluster/index.ts';
import { startCluster } from '../../sandbox/cluster/index.ts';

const limitRulesToNamespace = (rules: readonly GrantedRbacRule[]) =>
  rules.map((rule) => ({ ...rule, namespaces: ['conformance'] }));

describe("the sandbox's API server", { meta: { sharesSandbox: true } }, () => {
  const fixture = {} as { cluster: SandboxCluster };
  beforeAll(async () => {
    fixture.cluster = await startCluster({ namespaces: ['conformance'] });
  });
  afterAll(() => fixture.cluster.stop());

  const connect = async (): Promise<AdminConnection> => {
    const { url, adminToken } = fixture.cluster;
    return {
      url,
      headers: { authorization: `Bearer ${adminToken}` },
      namespace: 'conformance',
      grant: async (rules) => fixture.cluster.token('limited', limitRulesToNamespace(rules)),
    };
  };
  defineApiServerConformanceTests(connect);
  describe('rollout state and lock storage', () => defineStateStoreConformanceTests(connect));
});
