import { HPA_KIND, type KubeObject, SCALED_OBJECT } from '../../base/kube/objects.ts';
import { describeManagingTool, findManagingTool } from '../../base/kube/owner.ts';
import { quoteShellWord } from '../../base/util/quote.ts';
import type { Result } from '../../base/util/units.ts';
import { formatSourceName, getRootField, getSpecField, type SourceObject } from '../read/field.ts';
import { isSourceOfKind } from '../read/sources.ts';

export interface CutoverStep {
  /**
   * The description of a step in the generated shell script. It must not contain text from the cluster, because it is
   * written into the script as a comment.
   */
  readonly description: string;
  readonly commands: readonly string[];
}

export interface CutoverPlan {
  /**
   * The tasks that the user must do by hand before running the cutover script. `manualTasksAfter` lists the tasks to do
   * afterwards.
   */
  readonly manualTasksBefore: readonly string[];
  readonly steps: readonly CutoverStep[];
  readonly manualTasksAfter: readonly string[];
}

/**
 * The plan for switching from Flagger or Argo Rollouts to a plain Deployment, or the reason why none can be generated.
 */
export type CutoverResult = Result<CutoverPlan, string>;

export type SourceObjectRef = Pick<SourceObject, 'groupKind' | 'name' | 'namespace'>;

export const formatKubectlPrefix = ({ namespace }: SourceObjectRef): string =>
  `kubectl -n ${quoteShellWord(namespace ?? '')}`;

/**
 * Formats a kubectl command for one object. The object's kind is written with its API group, because a cluster may have
 * several kinds named `Rollout` or `Canary`.
 */
export const formatKubectlCommand = (verb: string, object: SourceObjectRef, ...rest: readonly string[]): string =>
  [formatKubectlPrefix(object), verb, quoteShellWord(`${object.groupKind.toLowerCase()}/${object.name}`), ...rest].join(
    ' ',
  );

/** Builds a command substitution that reads these fields from the object when the script runs. */
export const formatKubectlGetSubstitution = (object: SourceObjectRef, ...paths: readonly string[]): string =>
  `$(${formatKubectlCommand('get', object, '-o', `jsonpath='${paths.map((path) => `{.${path}}`).join(' ')}'`)})`;

export const formatKubectlPatch = (object: SourceObjectRef, body: object): string =>
  formatKubectlCommand(
    'patch',
    object,
    `--type=${Array.isArray(body) ? 'json' : 'merge'}`,
    '-p',
    quoteShellWord(JSON.stringify(body)),
  );

/**
 * Builds a `kubectl patch` command whose merge patch is in double quotes, so that the shell expands its variables.
 * `json` must not contain text from the cluster, because the shell could run that text as a command.
 */
export const formatPatchWithShellVariables = (object: SourceObjectRef, json: string): string =>
  formatKubectlCommand('patch', object, '--type=merge', '-p', `"${json.replaceAll('"', String.raw`\"`)}"`);

/**
 * Builds a command that fails if these fields have changed since they were read. The UID is compared too, which detects
 * a different cluster.
 */
export const buildAssertObjectUnchangedCommand = (source: SourceObject, ...paths: readonly string[]): string => {
  const allPaths = ['metadata.uid', ...paths];
  return `test "${formatKubectlGetSubstitution(source, ...allPaths)}" = ${quoteShellWord(allPaths.map((path) => getRootField(source).text(...path.split('.'))).join(' '))}`;
};

export const GUARD_STEP_DESCRIPTION =
  'Stop if this is a different cluster, or if anything changed since the script was generated.';
/** The script waits 30s for proxies to update, which is the default of the `drain` input. */
export const DRAIN_COMMAND = 'sleep 30';

export const buildScaleAndWaitCommands = (deployment: SourceObjectRef): readonly string[] => [
  formatKubectlCommand('scale', deployment, '--replicas="$replicas"'),
  formatKubectlCommand('rollout status', deployment, '--timeout=15m'),
];

/** Finds the workload's HPAs and KEDA ScaledObjects. An HPA that KEDA created for a ScaledObject is excluded. */
export const findWorkloadAutoscalers = (
  workload: SourceObjectRef,
  sources: readonly SourceObject[],
): readonly SourceObject[] =>
  sources.filter(
    (source) =>
      isSourceOfKind(source, HPA_KIND, SCALED_OBJECT) &&
      getSpecField(source).text('scaleTargetRef', 'name') === workload.name &&
      workload.groupKind.startsWith(`${getSpecField(source).text('scaleTargetRef', 'kind') || 'Deployment'}.`) &&
      getRootField(source).text('metadata', 'ownerReferences', 0, 'kind') !== SCALED_OBJECT.kind,
  );

const KEDA_PAUSED_ANNOTATION = 'autoscaling.keda.sh/paused-replicas';

/**
 * Builds the command that pins an autoscaler to `$replicas` while traffic moves to the Deployment. The new pods are
 * idle at first, so the autoscaler would otherwise scale them down just before the traffic arrives.
 */
export const buildPinAutoscalerCommand = (autoscaler: SourceObject): string => {
  if (isSourceOfKind(autoscaler, SCALED_OBJECT))
    return formatKubectlCommand('annotate', autoscaler, '--overwrite', `${KEDA_PAUSED_ANNOTATION}="$replicas"`);
  return formatPatchWithShellVariables(autoscaler, '{"spec":{"minReplicas":$replicas,"maxReplicas":$replicas}}');
};

/** Builds the commands that unpin the autoscaler, and give it the replica range of `rangeSource`. */
export const buildRestoreAutoscalerCommands = (
  autoscaler: SourceObject,
  rangeSource: SourceObject = autoscaler,
): readonly string[] => {
  const isKeda = isSourceOfKind(autoscaler, SCALED_OBJECT);
  const keys = isKeda ? ['minReplicaCount', 'maxReplicaCount'] : ['minReplicas', 'maxReplicas'];
  const spec = Object.fromEntries(keys.map((key) => [key, getSpecField(rangeSource).number(key)]));
  const commands = [formatKubectlPatch(autoscaler, { spec })];
  if (isKeda) commands.push(formatKubectlCommand('annotate', autoscaler, `${KEDA_PAUSED_ANNOTATION}-`));
  return commands;
};

/**
 * Builds the notes that ask the user to suspend GitOps syncing during the migration. A GitOps tool would otherwise
 * recreate the deleted Flagger Canary or Argo Rollout.
 */
export const buildSuspendSyncNotes = (sources: readonly SourceObject[]): readonly string[] => {
  // Each GitOps tool gets one message, which names the first object that the tool manages. The objects are visited in
  // reverse, so that the first overwrites the others.
  const titlesByOwner = new Map<string, string>();
  for (const source of sources.toReversed()) {
    const owner = findManagingTool(source.content as KubeObject, []);
    if (owner !== null) titlesByOwner.set(describeManagingTool(owner), formatSourceName(source));
  }
  return [...titlesByOwner].map(
    ([owner, title]) =>
      `\`${title}\` is managed by ${owner}. Suspend syncing until your manifests match the cluster after the cutover.`,
  );
};

export const renderCutoverScript = ({ steps }: CutoverPlan): string =>
  [
    '#!/bin/sh\nset -eux',
    ...steps
      .filter(({ commands }) => commands.length > 0)
      .map(({ description, commands }, index) => [`# ${index + 1}. ${description}`, ...commands].join('\n')),
  ].join('\n\n');
