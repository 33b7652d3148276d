import { describe, expect, test } from 'vitest';
import { expectFinding } from '../harness/findings.ts';
import { expectStatus } from '../harness/rollout-control.ts';
import { inShop } from '../harness/shop.ts';

type Spec = Readonly<Record<string, unknown>>;

const buildQuota = (hard: Spec, used: Spec): object => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'team', namespace: 'shop' },
  spec: { hard },
  status: { hard, used },
});

const buildNode = (name: string): object => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  status: { conditions: [{ type: 'Ready', status: 'True' }], allocatable: { cpu: '1', memory: '1Gi', pods: '4' } },
});

describe.concurrent('cluster capacity', () => {
  test(
    '`plan` reports peak resource requests, an allowed quota overrun and insufficient node capacity',
    inShop({}, async (shop) => {
      shop.cluster.apply([buildQuota({ pods: '6' }, { pods: '3' }), buildNode('node-1')]);
      const release = await shop.release({ command: 'plan', allow: 'ResourceQuota/team' });

      expectStatus(release, 'planned', 'planned', 0);
      expect(release.summary).toMatch(/up to 7 canary and stable pods at a time$/m);
      expectFinding(release, 'quota-exceeded', 'warning', '`allow: ResourceQuota/team`');
      expectFinding(release, 'node-capacity', 'warning', /\b4 (\w+ )?pods/);
    }),
  );
});
