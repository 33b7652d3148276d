// Generates the sections of docs/reference/rules.md.

import { CLUSTER_CATALOG } from '../src/base/findings/catalog/cluster.ts';
import { CONFIG_CATALOG } from '../src/base/findings/catalog/config.ts';
import { EXTERNAL_CATALOG } from '../src/base/findings/catalog/controllers.ts';
import { LOAD_CATALOG } from '../src/base/findings/catalog/load.ts';
import { METRICS_CATALOG } from '../src/base/findings/catalog/metrics.ts';
import { POLICIES_CATALOG } from '../src/base/findings/catalog/policies.ts';
import { ROLLOUT_CATALOG } from '../src/base/findings/catalog/rollout.ts';
import { ROUTES_CATALOG } from '../src/base/findings/catalog/routes.ts';
import type { FindingDefinition } from '../src/base/findings/catalog/rule.ts';
import { STICKY_CATALOG } from '../src/base/findings/catalog/sticky.ts';
import { WHOLE_RELEASE_CATALOG } from '../src/base/findings/catalog/whole-release.ts';
import { WORKLOAD_CATALOG } from '../src/base/findings/catalog/workload.ts';
import { formatInlineCode } from './tables.ts';

/** The catalogues of pre-flight rules, keyed by their heading in the docs. */
export const CATALOGS_BY_HEADING: Readonly<Record<string, Readonly<Record<string, FindingDefinition>>>> = {
  Configuration: CONFIG_CATALOG,
  'Cluster access, discovery and checks': CLUSTER_CATALOG,
  'Steps and the plan': ROLLOUT_CATALOG,
  Workloads: WORKLOAD_CATALOG,
  'Helm, apply and followers': WHOLE_RELEASE_CATALOG,
  Routers: ROUTES_CATALOG,
  'Session affinity': STICKY_CATALOG,
  Policies: POLICIES_CATALOG,
  Metrics: METRICS_CATALOG,
  'Generated load': LOAD_CATALOG,
  'Argo Rollouts and Flagger': EXTERNAL_CATALOG,
};

/** The heading is the rule's id, so that GitHub gives it the anchor `#id`. */
const renderRuleSection = ([id, rule]: readonly [string, FindingDefinition]): string =>
  `### ${id}\n\n${{ error: `Error, ${formatInlineCode(rule.code)}`, warning: 'Warning', note: 'Note' }[rule.severity]}. ${rule.summary}`;

export const renderRuleSections = (): string =>
  Object.entries(CATALOGS_BY_HEADING)
    .flatMap(([heading, catalog]) => [
      `## ${heading}`,
      ...Object.entries(catalog)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(renderRuleSection),
    ])
    .join('\n\n');
