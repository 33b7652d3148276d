// Declares the input that the pre-flight steps share.

import type { Finding } from '../base/findings/finding.ts';
import type { Permission } from '../base/kube/objects.ts';
import type { RunInfo } from '../base/model/plan.ts';
import type { Spec } from '../base/model/spec.ts';
import type { Cluster } from '../base/ports/cluster.ts';
import type { MetricsProvider } from '../base/ports/metrics-provider.ts';
import type { Preset } from '../base/ports/preset.ts';
import type { ClusterCheck, RuleContext } from '../base/ports/rule.ts';
import type { Watchdog } from '../base/ports/watchdog.ts';
import type { Workload } from '../base/ports/workload.ts';
import type { JobDependencies, RouteSupport } from '../core/rollout/run.ts';

export interface PreflightInput
  extends RouteSupport,
    Pick<JobDependencies, 'clock'>,
    Partial<Pick<JobDependencies, 'log' | 'loadSender'>> {
  readonly spec: Spec;
  readonly namespace: string;
  readonly rolloutId: string;
  readonly run: RunInfo;
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly clusterChecks: readonly ClusterCheck[];
  readonly watchdog: Watchdog | null;
  readonly provider: MetricsProvider | null;
  readonly presets: readonly Preset[];
  readonly providerPermissions: readonly Permission[];
  /** Notices about the metrics providers, which only `command: plan` reports. */
  readonly providerNotes: readonly Finding[];
  readonly now: number;
  readonly signal: AbortSignal;
}

/** The pre-flight input, with the route kinds that the cluster serves. */
export type PreflightContext = PreflightInput & Pick<RuleContext, 'routeKinds'>;
