import type { ClusterRule } from '../ports/rule.ts';
import { gitops } from './gitops/gitops.ts';
import { disruptionBudgets, monitors, networkPolicies } from './policies/copied.ts';
import { meshPolicies } from './policies/mesh.ts';
import { networkPlugins } from './policies/network-plugins.ts';
import { previewPolicies } from './policies/preview.ts';
import { gatewayPolicies } from './policies/services.ts';
import { bypassPaths } from './routes/bypass-paths.ts';
import { consul } from './routes/consul.ts';
import { otherNamespace } from './routes/other-namespace.ts';
import { rounding } from './routes/rounding.ts';
import { autoscaling } from './workload/autoscaling.ts';
import { capacity } from './workload/capacity.ts';
import { hostPorts } from './workload/host-ports.ts';
import { manifest } from './workload/manifest.ts';
import { pair } from './workload/pair.ts';
import { readinessProbe } from './workload/readiness-probe.ts';
import { sidecars } from './workload/sidecars.ts';
import { strategy } from './workload/strategy.ts';
import { verticalAutoscaler } from './workload/vertical-autoscaler.ts';
import { volumes } from './workload/volumes.ts';

/**
 * All pre-flight cluster checks, in the order in which their findings are reported. To add a check, create its file and
 * list it here.
 */
export const CLUSTER_RULES: readonly ClusterRule[] = [
  manifest,
  strategy,
  readinessProbe,
  volumes,
  hostPorts,
  capacity,
  sidecars,
  autoscaling,
  verticalAutoscaler,
  gitops,
  networkPolicies,
  disruptionBudgets,
  monitors,
  gatewayPolicies,
  meshPolicies,
  consul,
  networkPlugins,
  previewPolicies,
  pair,
  rounding,
  bypassPaths,
  otherNamespace,
];
