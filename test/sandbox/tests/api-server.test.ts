import { afterAll, beforeAll, describe } from 'vitest';
import type { Entrance, Rule } from '../../conformance/api-client.ts';
import { apiServerConformance } from '../../conformance/api-server.ts';
import { storeConformance } from '../../conformance/store.ts';
import type { Cluster } from '../../sandbox/cluster/index.ts';
import { startCluster } from '../../sandbox/cluster/index.ts';

const limitRulesToNamespace = (rules: readonly Rule[]) =>
  rules.map((rule) => ({ ...rule, namespaces: ['conformance'] }));

describe("the sandbox's API server", () => {
  const fixture = {} as { cluster: Cluster };
  beforeAll(async () => {
    fixture.cluster = await startCluster({ namespaces: ['conformance'] });
  });
  afterAll(() => fixture.cluster.stop());

  const connect = async (): Promise<Entrance> => {
    const { url, adminToken } = fixture.cluster;
    return {
      url,
      headers: { authorization: `Bearer ${adminToken}` },
      namespace: 'conformance',
      grant: async (rules) => fixture.cluster.token('limited', limitRulesToNamespace(rules)),
    };
  };
  apiServerConformance(connect);
  describe('rollout state and lock storage', () => storeConformance(connect));
});
