import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { expectStatus } from '../harness/rollout-control.ts';
import { inShop } from '../harness/shop.ts';

test(
  "a paused rollout's summary has no line of a kubeconfig that the runner masks",
  inShop({}, async (shop) => {
    const config = parse(shop.cluster.kubeconfig(shop.cluster.adminToken));
    config.contexts[0].context.namespace = 'shop';
    const release = await shop.release({ until: '50' }, { secrets: [stringify(config)] });

    expectStatus(release, 'paused', 'paused', 0);
    expect(release.summary).not.toContain('***');
  }),
);
