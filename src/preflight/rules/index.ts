import type { ClusterCheck } from '../../base/ports/rule.ts';
import { gitopsCheck } from './gitops/ownership.ts';
import { cloudAccessCheck } from './policies/cloud-access.ts';
import { disruptionBudgetsCheck, networkPoliciesCheck } from './policies/copied.ts';
import { meshPoliciesCheck } from './policies/mesh.ts';
import { monitorsCheck } from './policies/monitors.ts';
import { networkPluginsCheck } from './policies/network-plugins.ts';
import { previewPoliciesCheck } from './policies/preview.ts';
import { gatewayPoliciesCheck } from './policies/services.ts';
import { bypassPathsCheck } from './routes/bypass-paths.ts';
import { consulRegistrationCheck } from './routes/consul.ts';
import { otherNamespaceCheck } from './routes/other-namespace.ts';
import { roundingCheck } from './routes/rounding.ts';
import { stableReachableCheck } from './routes/stable-reachable.ts';
import { autoscalingCheck } from './workload/autoscaling.ts';
import { capacityCheck } from './workload/capacity.ts';
import { hostPortsCheck } from './workload/host-ports.ts';
import { manifestCheck } from './workload/manifest.ts';
import { existingCanaryCheck } from './workload/pair.ts';
import { readinessProbeCheck } from './workload/readiness-probe.ts';
import { sidecarsCheck } from './workload/sidecars.ts';
import { strategyCheck } from './workload/strategy.ts';
import { verticalAutoscalerCheck } from './workload/vertical-autoscaler.ts';
import { volumesCheck } from './workload/volumes.ts';

/**
 * All pre-flight cluster checks, in the order in which their findings are reported. To add a check, create it with
 * `defineRule` in a new file, and list it here.
 */
export const CLUSTER_CHECKS: readonly ClusterCheck[] = [
  manifestCheck,
  strategyCheck,
  readinessProbeCheck,
  volumesCheck,
  hostPortsCheck,
  capacityCheck,
  sidecarsCheck,
  autoscalingCheck,
  verticalAutoscalerCheck,
  gitopsCheck,
  networkPoliciesCheck,
  disruptionBudgetsCheck,
  monitorsCheck,
  gatewayPoliciesCheck,
  meshPoliciesCheck,
  consulRegistrationCheck,
  networkPluginsCheck,
  cloudAccessCheck,
  previewPoliciesCheck,
  existingCanaryCheck,
  roundingCheck,
  bypassPathsCheck,
  otherNamespaceCheck,
  stableReachableCheck,
];
