import { JsonPatch, type PatchOperation } from '../../base/kube/json-patch.ts';
import { DEPLOYMENT } from '../../base/kube/objects.ts';
import { quoteShellWord } from '../../base/util/quote.ts';
import { ok, problem } from '../../base/util/units.ts';
import { formatSourceName, getSpecField, type SourceField, type SourceObject } from '../read/field.ts';
import { isSourceOwnedBy } from '../read/sources.ts';
import type { MigrationContext } from '../release.ts';
import {
  type ArgoCutoverState,
  collectArgoCutoverState,
  findArgoCutoverBlocker,
  getRolloutStrategy,
  getStableMetadataLabels,
  hasRolloutsHashSelector,
  hasWorkloadRef,
  MANAGED_BY_ROLLOUTS_ANNOTATION,
  ROLLOUTS_HASH_LABEL,
  withoutRolloutsHashLabel,
} from './argo-state.ts';
import {
  buildRoutePatchCommands,
  explainRemainingServiceReference,
  selectNonEmptyRoutePatches,
  toFieldJsonPointer,
} from './routes.ts';
import {
  buildAssertObjectUnchangedCommand,
  buildPinAutoscalerCommand,
  buildRestoreAutoscalerCommands,
  buildScaleAndWaitCommands,
  buildSuspendSyncNotes,
  type CutoverResult,
  type CutoverStep,
  DRAIN_COMMAND,
  findWorkloadAutoscalers,
  formatKubectlCommand,
  formatKubectlGetSubstitution,
  formatKubectlPatch,
  formatKubectlPrefix,
  formatPatchWithShellVariables,
  GUARD_STEP_DESCRIPTION,
} from './script.ts';

/**
 * Builds the commands that create a Deployment from the Argo Rollout's pod template. They read the template when they
 * run, because it may hold secrets and must not appear in the generated script.
 */
const buildCreateDeploymentCommands = ({ rollout, deployment }: ArgoCutoverState): readonly string[] => {
  const spec = getSpecField(rollout);
  const strategy = getRolloutStrategy(rollout);
  const pickSetFields = (field: SourceField, ...keys: readonly string[]): object =>
    Object.fromEntries(
      keys
        .map((key) => field.get(key))
        .filter((field) => field.isSet())
        .map((subfield) => [subfield.key, subfield.value]),
    );
  const rollingUpdate = pickSetFields(strategy, 'maxSurge', 'maxUnavailable');
  const labels = getStableMetadataLabels(rollout);
  const extraSpec = {
    ...pickSetFields(spec, 'minReadySeconds', 'revisionHistoryLimit', 'progressDeadlineSeconds'),
    ...(Object.keys(rollingUpdate).length > 0 ? { strategy: { rollingUpdate } } : {}),
    ...(Object.keys(labels).length > 0 ? { template: { metadata: { labels } } } : {}),
  };
  const manifest = [
    `${formatKubectlPrefix(rollout)} create -f - <<EOF`,
    `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "${deployment.name}"}, "spec": {"replicas": 0,`,
    ` "selector": ${formatKubectlGetSubstitution(rollout, 'spec.selector')},`,
    ` "template": ${formatKubectlGetSubstitution(rollout, 'spec.template')}}}`,
    'EOF',
  ];
  const commands = [manifest.join('\n')];
  if (Object.keys(extraSpec).length > 0) commands.push(formatKubectlPatch(deployment, { spec: extraSpec }));
  return commands;
};

/**
 * The script waits until Argo Rollouts has observed the patch, because the controller would otherwise undo the
 * following commands.
 */
const buildPatchRolloutAndWaitCommands = (rollout: SourceObject, operation: object): readonly string[] => [
  formatKubectlPatch(rollout, [operation]),
  formatKubectlCommand(
    'wait',
    rollout,
    `--for=jsonpath='{.status.observedGeneration}'="${formatKubectlGetSubstitution(rollout, 'metadata.generation')}"`,
    '--timeout=5m',
  ),
];

const buildStartDeploymentCommands = (state: ArgoCutoverState): readonly string[] => {
  const { rollout, deployment, sources } = state;
  const isScaledDownByArgo = !['', 'never'].includes(getSpecField(rollout).text('workloadRef', 'scaleDown'));
  const commands = [`replicas=${formatKubectlGetSubstitution(rollout, 'status.replicas')}`];
  if (!hasWorkloadRef(rollout)) commands.push(...buildCreateDeploymentCommands(state));
  if (isScaledDownByArgo) {
    commands.push(...buildPatchRolloutAndWaitCommands(rollout, JsonPatch.add('/spec/workloadRef/scaleDown', 'never')));
  }
  commands.push(
    ...findWorkloadAutoscalers(deployment, sources).map(buildPinAutoscalerCommand),
    ...buildScaleAndWaitCommands(deployment),
  );
  return commands;
};

/** Builds the commands that remove Argo's hash label from the subsets of a DestinationRule. */
const buildRemoveSubsetHashLabelCommands = (destinationRule: SourceObject): readonly string[] => {
  const operations: PatchOperation[] = [];
  for (const subset of getSpecField(destinationRule).items('subsets')) {
    const labels = subset.get('labels');
    if (!labels.isSet(ROLLOUTS_HASH_LABEL)) continue;
    operations.push(
      JsonPatch.test(toFieldJsonPointer(subset.get('name')), subset.text('name')),
      JsonPatch.add(toFieldJsonPointer(labels), withoutRolloutsHashLabel(labels)),
    );
  }
  if (operations.length === 0) return [];
  // The generated script waits for the proxies to update. A proxy whose subset still selects Argo's hash label would
  // not find any of the new Deployment's pods.
  return [formatKubectlPatch(destinationRule, operations), DRAIN_COMMAND];
};

const buildDetachRolloutCommands = ({
  rollout,
  services,
  destinationRule,
  routePatches,
}: ArgoCutoverState): readonly string[] => {
  const labels = getStableMetadataLabels(rollout);
  const strategy = { canary: Object.keys(labels).length > 0 ? { stableMetadata: { labels } } : {} };
  const commands = [...buildPatchRolloutAndWaitCommands(rollout, JsonPatch.add('/spec/strategy', strategy))];
  for (const service of services.filter(hasRolloutsHashSelector)) {
    commands.push(
      formatKubectlPatch(service, {
        metadata: { annotations: { [MANAGED_BY_ROLLOUTS_ANNOTATION]: null } },
        spec: { selector: { [ROLLOUTS_HASH_LABEL]: null } },
      }),
    );
  }
  // Removes the owner references from routes that the Rollout owns, such as a TrafficSplit. They would otherwise be
  // garbage-collected when the Rollout is deleted.
  for (const { route } of routePatches) {
    if (!isSourceOwnedBy(route, rollout)) continue;
    commands.push(formatKubectlPatch(route, [JsonPatch.remove('/metadata/ownerReferences')]));
  }
  commands.push(...buildRoutePatchCommands(routePatches));
  if (destinationRule !== null) commands.push(...buildRemoveSubsetHashLabelCommands(destinationRule));
  return commands;
};

const buildDrainRolloutPodsCommands = ({ deployment, exclusiveServices }: ArgoCutoverState): readonly string[] => {
  const replicaSetsJsonPath = String.raw`'{range .items[?(@.spec.replicas>0)]}{.metadata.ownerReferences[0].name} {.metadata.labels.pod-template-hash}{"\n"}{end}'`;
  if (exclusiveServices.length === 0) return [];
  return [
    `hash=$(${formatKubectlPrefix(deployment)} get replicasets -l pod-template-hash -o jsonpath=${replicaSetsJsonPath} | awk -v name=${quoteShellWord(deployment.name)} '$1 == name { print $2 }')`,
    'test -n "$hash"',
    ...exclusiveServices.map((service) =>
      formatPatchWithShellVariables(service, '{"spec":{"selector":{"pod-template-hash":"$hash"}}}'),
    ),
    DRAIN_COMMAND,
  ];
};

const buildArgoCutoverSteps = (state: ArgoCutoverState): readonly CutoverStep[] => {
  const { rollout, deployment, sources, exclusiveServices, routePatches, unusedServices } = state;
  const scaleTargetRef = { apiVersion: DEPLOYMENT.apiVersion, kind: DEPLOYMENT.kind, name: deployment.name };
  const routeGuards = selectNonEmptyRoutePatches(routePatches).map(({ route }) =>
    buildAssertObjectUnchangedCommand(route, 'metadata.generation'),
  );
  return [
    {
      description: GUARD_STEP_DESCRIPTION,
      commands: [buildAssertObjectUnchangedCommand(rollout, 'status.phase', 'status.currentPodHash'), ...routeGuards],
    },
    {
      description: "Start the Deployment with the Rollout's pod template and replica count.",
      commands: buildStartDeploymentCommands(state),
    },
    {
      description: 'Detach the Services and route from the Rollout. Both sets of pods serve traffic.',
      commands: buildDetachRolloutCommands(state),
    },
    {
      description: "Point the Services at the Deployment's pods only, and wait for proxies to update.",
      commands: buildDrainRolloutPodsCommands(state),
    },
    {
      description: 'Delete the Rollout, its pods and the objects that only it used.',
      commands: [
        formatKubectlCommand('delete', rollout, '--cascade=foreground'),
        ...unusedServices.map((service) => formatKubectlCommand('delete', service)),
      ],
    },
    {
      description:
        "Restore the Services' original selectors. Do not skip this, or they will not select the next version.",
      commands: exclusiveServices
        .filter((service) => !unusedServices.includes(service))
        .map((service) => formatKubectlPatch(service, { spec: { selector: { 'pod-template-hash': null } } })),
    },
    {
      description: 'Point the autoscaler at the Deployment.',
      commands: [
        ...findWorkloadAutoscalers(rollout, sources).map((autoscaler) =>
          formatKubectlPatch(autoscaler, { spec: { scaleTargetRef } }),
        ),
        ...findWorkloadAutoscalers(deployment, sources).flatMap((autoscaler) =>
          buildRestoreAutoscalerCommands(autoscaler),
        ),
      ],
    },
  ];
};

/** Plans the cutover from an Argo Rollout to a Deployment. `context` must contain only the Rollout's namespace. */
export const planArgoCutover = (rollout: SourceObject, context: MigrationContext): CutoverResult => {
  const state = collectArgoCutoverState(rollout, context);
  const blocker = findArgoCutoverBlocker(state);
  if (blocker !== null) return problem(blocker);
  const { services, exclusiveServices, routePatches, deployment, unusedServices } = state;
  const routes = selectNonEmptyRoutePatches(routePatches).map(({ route }) => route);

  const manualTasksBefore = [...buildSuspendSyncNotes([rollout, ...services, ...routes])];
  for (const service of services) {
    if (exclusiveServices.includes(service)) continue;
    manualTasksBefore.push(
      `\`${formatSourceName(service)}\` also selects other pods and is left unchanged. The Rollout's pods leave it as in a rolling update.`,
    );
  }

  const manualTasksAfter: string[] = [];
  const canary = getRolloutStrategy(rollout).text('canaryService');
  if (canary !== '' && unusedServices.length === 0) {
    const keptServiceNote = `The Service \`${canary}\` is kept, because its backend entry was not found in any route in this namespace. Delete it once nothing refers to it.`;
    manualTasksAfter.push(explainRemainingServiceReference(routePatches, canary) ?? keptServiceNote);
  }
  manualTasksAfter.push(
    `In your manifests, replace the Rollout with the Deployment \`${deployment.name}\`, including its \`replicas\`.`,
  );
  for (const service of unusedServices)
    manualTasksAfter.push(`Remove \`${formatSourceName(service)}\` from your manifests.`);
  for (const source of [...routes, ...findWorkloadAutoscalers(rollout, state.sources)]) {
    manualTasksAfter.push(`Update \`${formatSourceName(source)}\` in your manifests to match the cluster.`);
  }
  return ok({ manualTasksBefore, steps: buildArgoCutoverSteps(state), manualTasksAfter });
};
