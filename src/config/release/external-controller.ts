// Reads the inputs for a release that Argo Rollouts or Flagger carries out.

import { createFinding } from '../../base/findings/finding.ts';
import type { ConfigFinding } from '../../base/findings/position.ts';
import type { ControllerCommandSpec } from '../../base/model/controller-spec.ts';
import type { Spec } from '../../base/model/spec.ts';
import type { InputName } from '../inputs/inputs.ts';
import { type ConfigReader, readChoiceInput } from '../reader/fields.ts';
import { isDeploymentInputAnArgoRollout } from '../reader/object-names.ts';
import { reportIssuesTo } from '../text/reporter.ts';

/** The inputs that Flagger or Argo Rollouts would ignore, grouped by the advice to show. */
const CONTROLLER_OWNED_INPUTS: readonly (readonly [advice: string, names: readonly InputName[]])[] = [
  [
    "Configure the steps in the controller's resource",
    [
      'weights',
      'interval',
      'steps',
      'trickle',
      'strategy',
      'keep-stable',
      'promote-at',
      'drain',
      'skip-analysis',
      'require-analysis',
    ],
  ],
  [
    "Configure routing in the controller's resource",
    ['route', 'service', 'preview', 'mirror', 'sticky', 'match', 'match-for'],
  ],
  [
    'The controller creates the canary',
    ['canary-deployment', 'copy', 'canary-replicas', 'min-canary-replicas', 'on-failure'],
  ],
  ["Configure tests in the controller's resource", ['checks', 'load']],
  ['The controller does not wait for evidence', ['require-evidence', 'min-requests']],
  [
    "The controller's pauses have no timeout or approver list",
    ['hold', 'approvers', 'self-approval', 'approval-timeout'],
  ],
  [
    'The controller does not depend on a lock or a runner',
    ['lock-wait', 'on-expired', 'watchdog-image', 'watchdog-service-account', 'watchdog-after'],
  ],
];

export const readEngineInput = (reader: ConfigReader): Pick<Spec, 'controller'> =>
  readChoiceInput(reader, 'engine') === 'none' ? { controller: 'none' } : {};

/** Reads the settings that only apply if Flagger or Argo Rollouts manages the workload. */
export const readExternalControllerSettings = (
  reader: ConfigReader,
  manifest: Spec['manifest'],
): Pick<Spec, 'controllerSettings'> => {
  if (reader.hasExternalController !== true) return {};
  const overriddenInputs: ConfigFinding[] = [];
  const report = reportIssuesTo(overriddenInputs);
  for (const [advice, names] of CONTROLLER_OWNED_INPUTS)
    for (const name of names) {
      const input = reader.getInput(name);
      if (input !== null) report('input-owned-by-controller', input.tree.place, `Remove \`${name}\`. ${advice}`);
    }
  const hasExplicitKind =
    isDeploymentInputAnArgoRollout(reader) || (manifest !== null && manifest.deployment['kind'] !== 'Deployment');
  return { controllerSettings: { overriddenInputs, hasExplicitKind, errorsWithoutController: [] } };
};

/**
 * The warning for a release without `metrics`. It does not apply under Flagger or Argo Rollouts, which run their own
 * analysis.
 */
export const NO_METRICS_WARNING = createFinding('metrics-not-configured', {
  where: 'metrics',
  message: 'No `metrics` are configured, so canary analysis only checks pod readiness',
});

export const buildFlaggerOrArgoCommandSettings = (
  reader: ConfigReader,
  { controller, timeoutMs }: Pick<Spec, 'controller' | 'timeoutMs'>,
): ControllerCommandSpec => ({
  ...(controller === undefined ? {} : { controller }),
  ...(reader.hasExternalController === true
    ? { controllerSettings: { hasExplicitKind: isDeploymentInputAnArgoRollout(reader), timeoutMs } }
    : {}),
});
