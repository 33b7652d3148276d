// The catalog of all pre-flight rules by id, from which docs/reference/rules.md is generated.

import { CLUSTER_CATALOG } from './cluster.ts';
import { CONFIG_CATALOG } from './config.ts';
import { EXTERNAL_CATALOG } from './controllers.ts';
import { LOAD_CATALOG } from './load.ts';
import { METRICS_CATALOG } from './metrics.ts';
import { POLICIES_CATALOG } from './policies.ts';
import { ROLLOUT_CATALOG } from './rollout.ts';
import { ROUTES_CATALOG } from './routes.ts';
import type { FindingDefinition } from './rule.ts';
import { STICKY_CATALOG } from './sticky.ts';
import { WHOLE_RELEASE_CATALOG } from './whole-release.ts';
import { WORKLOAD_CATALOG } from './workload.ts';

export const RULE_CATALOG = {
  ...CONFIG_CATALOG,
  ...CLUSTER_CATALOG,
  ...WORKLOAD_CATALOG,
  ...WHOLE_RELEASE_CATALOG,
  ...ROUTES_CATALOG,
  ...STICKY_CATALOG,
  ...POLICIES_CATALOG,
  ...METRICS_CATALOG,
  ...LOAD_CATALOG,
  ...ROLLOUT_CATALOG,
  ...EXTERNAL_CATALOG,
} satisfies Record<string, FindingDefinition>;

export type RuleId = keyof typeof RULE_CATALOG;
