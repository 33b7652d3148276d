import { groupOf, type ObjectRef } from '../kube/objects/objects.ts';
import { stateName } from '../kube/objects/state-name.ts';
import { isIncomplete } from '../rollout/machine/phases/application.ts';
import { isDeployedByUser } from '../rollout/machine/phases/in-place.ts';
import { isStableGone } from '../rollout/machine/transitions.ts';
import type { CommandName } from '../rollout/model/command.ts';
import type { Autoscaler, ContainerImage, Pair, RevisionStrategy, Target } from '../rollout/model/plan.ts';
import type { ArmStatus, Rollout } from '../rollout/model/rollout.ts';
import { updatesUnderTraffic } from '../rollout/model/serving.ts';
import { formatTime, formatWeight } from '../util/format.ts';
import { ALL_TRAFFIC, type Json } from '../util/units.ts';
import { INCOMPLETE_ADVICE } from './application.ts';
import { accepts, annotateLine, canaryEnds, isPlainName, kubectlLine } from './commands.ts';
import { markdownFence } from './escape.ts';
import { code, type Inline, joined, prose, say, toMarkdown } from './inline.ts';
import { adviseKeepingStable, explainOutage } from './outage.ts';
import { isOldStable, knownWeight, versionOf, versions } from './subject.ts';

type PinnedField = Autoscaler['fields'][number];

const getAutoscalerFieldName = ({ path }: PinnedField): string =>
  (path.split('/').at(-1) ?? path).replaceAll('~1', '/').replaceAll('~0', '~');

const formatAutoscalerValue = (value: Json): Inline => (value === null ? say`unset` : code(JSON.stringify(value)));

/**
 * States that the autoscaler stays pinned until the rollout ends, with its original values. Returns null if there is no
 * autoscaler.
 */
const describePinnedAutoscaler = ({ plan: { target } }: Rollout): Inline | null => {
  const { autoscaler } = target;
  if (autoscaler === null) return null;
  const { kind, name } = autoscaler.ref;
  const fields = autoscaler.fields.map(
    (field) =>
      say`${code(getAutoscalerFieldName(field))} at ${formatAutoscalerValue(field.held)} (before: ${formatAutoscalerValue(field.was)})`,
  );
  return say`${kind} ${code(name)} stays pinned until the rollout ends: ${joined(fields, ', ')}.`;
};

/** Notes that the autoscaler stays pinned while a rollout is paused without a running job. */
export const leftHeldLine = (rollout: Rollout): string | null => {
  const line = rollout.phase === 'left' ? describePinnedAutoscaler(rollout) : null;
  return line === null ? null : toMarkdown(line);
};

const isAnnotationField = ({ path }: PinnedField): boolean => path.startsWith('/metadata/annotations/');

const formatAnnotationRestoreArgument = (field: PinnedField): string =>
  typeof field.was === 'string' ? `${getAutoscalerFieldName(field)}=${field.was}` : `${getAutoscalerFieldName(field)}-`;

/**
 * Builds the commands that restore the autoscaler's original values, or none if there is no autoscaler. A command that
 * is not safe to paste is null.
 */
const buildAutoscalerRestoreCommands = (target: Target): readonly (string | null)[] => {
  const { autoscaler } = target;
  if (autoscaler === null) return [];
  const { ref, fields } = autoscaler;
  const annotations = fields.filter(isAnnotationField);
  const spec = fields.filter((field) => !isAnnotationField(field));
  const isSafe = isPlainName(ref.name) && spec.every(({ was }) => was === null || typeof was === 'number');
  const object = `${ref.plural}.${groupOf(ref)}/${ref.name}`;
  const patch = JSON.stringify({
    spec: Object.fromEntries(spec.map((field) => [getAutoscalerFieldName(field), field.was])),
  });
  const line = isSafe ? kubectlLine(target, 'patch', object) : null;
  return [
    ...(spec.length === 0 ? [] : [line === null ? null : `${line} --type merge -p '${patch}'`]),
    ...annotations.map((field) => {
      const command = kubectlLine(target, 'annotate', object, formatAnnotationRestoreArgument(field));
      return command === null ? null : `${command} --overwrite`;
    }),
  ];
};

/** Lists the objects that the router created, as arguments for `kubectl delete`. */
const listRouterCreatedResources = ({ made = [] }: Target): readonly string[] =>
  made.map((ref) => `${ref.plural}.${groupOf(ref)}/${ref.name}`);

/** Lists the resources that were copied for the canary, as arguments for `kubectl delete`. */
const listCanaryCopyResources = ({ companions }: Target): readonly string[] =>
  companions.map(({ ref }) => `${ref.plural}${groupOf(ref) === '' ? '' : `.${groupOf(ref)}`}/${ref.name}`);

/**
 * Renders the advice for a halted rollout: its state, the user's options and the commands. The read-only commands come
 * first.
 */
export const haltedLines = (rollout: Rollout): readonly string[] => {
  if (rollout.phase !== 'halted') return [];
  if (isIncomplete(rollout)) return [INCOMPLETE_ADVICE];
  if (rollout.reason?.code === 'lock-lost') {
    return [
      `**What to do.** ${toMarkdown(say`Nothing. This run has stopped, and the run that holds the lock continues the rollout. ${code('command: status')} shows its progress.`)}`,
    ];
  }
  if (rollout.plan.target.succeeds !== undefined)
    return renderHaltedRevisionAdvice(rollout, rollout.plan.target.succeeds);
  const advice =
    rollout.committedAt === null ? listAdviceBeforeStableUpdate(rollout) : listAdviceAfterStableUpdate(rollout);
  const lines = [describePinnedAutoscaler(rollout), ...advice]
    .flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`]))
    .join('\n');
  return [
    `**What to do.** ${toMarkdown(describeWhichDeploymentServes(rollout))}\n${lines}`,
    ...renderRecoveryCommandBlocks(rollout),
  ];
};

/** Describes which version serves traffic after a halt, and which resources must not be deleted. */
export const haltedState = (rollout: Rollout): Inline | null => {
  const { succeeds } = rollout.plan.target;
  return succeeds === undefined
    ? describeWhichDeploymentServes(rollout)
    : (describeHaltedRevisionState(rollout, succeeds)[0] ?? null);
};

const describeWhichDeploymentServes = (rollout: Rollout): Inline => {
  const outage = explainOutage(rollout);
  if (outage !== null) return say`${outage} Do not delete the canary's Deployment, Service or route backend.`;
  if (rollout.committedAt === null)
    return isStableGone(rollout, rollout.observation)
      ? say`Stable has no pods, so the canary keeps its traffic. Restore stable first.`
      : say`Stable still runs the old version and is safe to use.`;
  if (knownWeight(rollout) === 0) return say`Stable has all traffic.`;
  if (isStableServingDuringUpdate(rollout))
    return say`The canary has ${formatWeight(knownWeight(rollout) ?? 0)} of the traffic. Stable serves the rest${isOldStable(rollout) ? '' : ' with the pods of its unfinished rolling update'}. Do not delete the canary's Deployment, Service or route backend.`;
  return say`The canary is serving users. Do not delete its Deployment, Service or route backend until stable is ready and has the traffic.${adviseKeepingStable(rollout)}`;
};

/** True if stable is updated in place and still has some of the traffic. */
const isStableServingDuringUpdate = (rollout: Rollout): boolean => {
  const weight = knownWeight(rollout);
  return updatesUnderTraffic(rollout.plan) && weight !== null && weight < ALL_TRAFFIC;
};

const listAdviceBeforeStableUpdate = (rollout: Rollout): readonly Inline[] => [
  say`Check that the route sends 100% to stable. If users are affected, you can safely set the weight by hand.`,
  accepts(rollout, 'abort')
    ? say`After fixing the cause, run a job with ${code('command: abort')} and ${code(`deployment: ${rollout.plan.target.deployment}`)}, or rerun the workflow. Both return the remaining traffic to stable and ${canaryEnds(rollout.plan.target, 'several')}.`
    : say`After fixing the cause, run a job with ${code('command: sweep')}, or rerun the workflow. Both return the remaining traffic to stable and ${canaryEnds(rollout.plan.target, 'several')}.`,
];

/** Lists how to finish or undo a rollout that halted after the point of no return, depending on the cause. */
const listAdviceAfterStableUpdate = (rollout: Rollout): readonly Inline[] => {
  const { from, to } = versions(rollout.plan);
  const promote = say`a job with ${code('command: promote')} and ${code(`deployment: ${rollout.plan.target.deployment}`)} (with the cluster and metrics inputs of the release)`;
  const finish = say`checks that stable runs the analysed version, shifts traffic back to it in analysed steps and ${canaryEnds(rollout.plan.target, 'one')}`;
  if (rollout.undoes)
    return [
      say`Undo: make stable ready with the old version or a fix, then run a job with ${code('command: abort')} again.`,
    ];
  switch (rollout.reason?.code) {
    case 'stable-not-updated':
      return [
        say`Finish with your own deploy step: update stable to the analysed image (${to}), then run ${code('command: resume')}.`,
        say`Or finish without it: run ${promote}. It updates stable itself, then ${finish}.`,
        describeHowToUndo(rollout, from),
      ];
    case 'image-moved':
      return [
        say`Stable pulled a different image under the same tag as the analysed one, so it ${isStableServingDuringUpdate(rollout) ? 'should get' : 'gets'} no traffic.${describeAnalysedImageIds(rollout)}`,
        say`Finish: point the tag at the analysed image again, restart stable's pods${isStableServingDuringUpdate(rollout) ? '' : ' (they have no traffic)'}, then run ${promote}.`,
        say`If the tag was not pushed again, this may be one image with two digests, which only the nodes' image lists show. Allow the job to list ${code('nodes')} (docs/guides/capacity.md), then run ${code('command: promote')}.`,
        describeHowToUndo(rollout, from),
        say`To prevent this, release by digest or with immutable tags.`,
      ];
    default:
      return [
        say`Finish: fix the cause named in the headline, then run ${promote}. It updates stable to ${to} if necessary, ${finish}.`,
        describeHowToUndo(rollout, from),
      ];
  }
};

const describeAnalysedImageIds = ({ observation }: Rollout): Inline => {
  const ids = observation?.canary?.imageIds ?? [];
  return ids.length === 0 ? say`` : say` The analysed image is ${joined(ids.map(code), ', ')}.`;
};

const describeHowToUndo = (rollout: Rollout, from: Inline): Inline => {
  const abort = say`a job with ${code('command: abort')}`;
  if (!accepts(rollout, 'abort')) return say`Undo: finish first, then run a job with ${code('command: rollback')}.`;
  const fixNote = say`Releasing a fixed version also does this first.`;
  if (isOldStable(rollout))
    return say`Undo: stable was not changed, so ${abort} returns all traffic to it (${from}), once it is ready. ${fixNote}`;
  return isDeployedByUser(rollout)
    ? say`Undo: deploy ${from} or a fix to stable, then run ${abort}. It returns all traffic to stable, once that is ready.`
    : say`Undo: ${abort} reverts stable to ${from} and returns all traffic to it. A hotfix deployed to stable in the meantime is kept. ${fixNote}`;
};

// --- Recovery commands ------------------------------------------------------------

const renderShellCommandBlock = (title: string, groups: readonly (string | null)[]): readonly string[] => {
  const presentGroups = groups.filter((group) => group !== null);
  return presentGroups.length === 0 ? [] : [`${title}\n\n${markdownFence(presentGroups.join('\n\n'), 'sh')}`];
};

/** Finishing and undoing exclude each other, so each gets its own code block that can be pasted as a whole. */
const renderRecoveryCommandBlocks = (rollout: Rollout): readonly string[] => {
  const { target } = rollout.plan;
  const buildAnnotateGroup = (command: 'promote' | 'abort'): string | null =>
    accepts(rollout, command)
      ? formatShellCommandGroup('Takes effect at the next sweep or run', [annotateLine(target, command)])
      : null;
  const isCommitted = rollout.committedAt !== null;
  const revertStableGroup = isCommitted && isDeployedByUser(rollout) ? buildRevertStableGroup(rollout) : null;
  const manualUndo = isCommitted
    ? renderShellCommandBlock(
        'Run each group only after the one before it has taken effect.',
        buildManualUndoGroups(rollout),
      )
    : [];
  return [
    ...renderShellCommandBlock('**Inspect**', [formatShellCommandGroup('Read-only', buildInspectCommands(target))]),
    ...renderShellCommandBlock('**Finish**', [isCommitted ? buildAnnotateGroup('promote') : null]),
    ...renderShellCommandBlock(
      '**Undo**',
      buildAnnotateGroup('abort') === null ? [] : [revertStableGroup, buildAnnotateGroup('abort')],
    ),
    ...manualUndo.map((text) => `<details><summary>Undo by hand, if no job can run</summary>\n\n${text}\n\n</details>`),
  ];
};

/**
 * Returns null if any command of the group is not safe to paste, because an incomplete procedure is worse than none.
 */
const formatShellCommandGroup = (title: string, commands: readonly (string | null)[]): string | null =>
  commands.length === 0 || commands.includes(null) ? null : [`# ${title}`, ...commands].join('\n');

const buildInspectCommands = (target: Target): readonly (string | null)[] => {
  const { deployment, canaryDeployment, made = [] } = target;
  const routes = [...target.routes, ...made];
  const isSafe =
    [deployment, canaryDeployment, ...routes.map(({ name }) => name)].every(isPlainName) &&
    routes.every(({ plural }) => /^[a-z]+$/.test(plural));
  if (!isSafe) return [null];
  return [
    kubectlLine(target, 'get', 'deployments', deployment, canaryDeployment),
    kubectlLine(target, 'describe', 'deployment', deployment),
    ...routes.map((route) =>
      appendYamlOutputFlag(
        kubectlLine({ ...target, namespace: route.namespace }, 'get', formatKubectlResourceType(route), route.name),
      ),
    ),
  ];
};

const appendYamlOutputFlag = (command: string | null): string | null =>
  command === null ? null : `${command} -o yaml`;

/** The user's own canary Deployment is never deleted. Its images and replicas are restored instead. */
const buildCanaryRestoreCommands = (target: Target, { images, replicas }: Pair): readonly (string | null)[] => {
  const changes = images.map(({ container, image }) => `${container}=${image}`);
  const deployment = `deployment/${target.canaryDeployment}`;
  const scale = kubectlLine(target, 'scale', deployment);
  return [
    kubectlLine(target, 'set', 'image', deployment, ...changes),
    scale === null ? null : `${scale} --replicas=${replicas}`,
  ];
};

const buildRevertStableGroup = (rollout: Rollout): string | null =>
  isOldStable(rollout)
    ? null
    : formatShellCommandGroup('Revert stable to the old version', buildRevertStableCommands(rollout));

const buildManualUndoGroups = (rollout: Rollout): readonly (string | null)[] => {
  const revertStableGroup = buildRevertStableGroup(rollout);
  // If stable cannot be reverted first, the remaining commands would delete the only version that serves traffic.
  if (revertStableGroup === null && !isOldStable(rollout)) return [];
  const { canaryDeployment, canaryService, deployment, routes } = rollout.plan.target;
  const { target } = rollout.plan;
  const { pair } = target;
  const objects = [
    ...(pair === null ? [`deployment/${canaryDeployment}`] : []),
    ...(canaryService === null ? [] : [`service/${canaryService}`]),
    ...listCanaryCopyResources(target),
  ];
  const restoreCommands = pair === null ? [] : buildCanaryRestoreCommands(target, pair);
  const state = stateName(deployment);
  return [
    revertStableGroup,
    formatShellCommandGroup(getReturnTrafficTitle(target), [
      ...routes.map((route) =>
        kubectlLine({ ...target, namespace: route.namespace }, 'edit', formatKubectlResourceType(route), route.name),
      ),
      ...listRouterCreatedResources(target).map((word) => kubectlLine(target, 'delete', word)),
    ]),
    formatShellCommandGroup('Clean up once the canary gets no more requests', [
      ...restoreCommands,
      ...(objects.length === 0 ? [] : [kubectlLine(target, 'delete', ...objects)]),
      ...buildAutoscalerRestoreCommands(target),
      kubectlLine(target, 'delete', `configmap/${state}`, `lease/${state}`),
    ]),
  ];
};

const formatKubectlResourceType = ({ plural, apiVersion }: ObjectRef): string =>
  apiVersion === 'v1' ? plural : `${plural}.${apiVersion.split('/')[0] ?? ''}`;

const getReturnTrafficTitle = ({ selectors }: Target): string =>
  selectors === undefined
    ? 'Send 100% to stable and remove the canary backend from the route'
    : "Point the Service's selector back at stable's pods";

const buildRevertStableCommands = ({ plan }: Rollout): readonly (string | null)[] => {
  const { target, fromImages } = plan;
  const images = target.images.map(({ container }) => fromImages.find((old) => old.container === container) ?? null);
  const oldImages = images.filter((image): image is ContainerImage => image !== null);
  if (oldImages.length < images.length || !isPlainName(target.deployment)) return [null];
  const workload = `deployment/${target.deployment}`;
  // The whole pod template was replaced, so resetting the images alone would not restore stable's old version.
  if (target.template !== null)
    return [kubectlLine(target, 'rollout', 'undo', workload), kubectlLine(target, 'rollout', 'status', workload)];
  return [
    kubectlLine(target, 'set', 'image', workload, ...oldImages.map(({ container, image }) => `${container}=${image}`)),
    kubectlLine(target, 'rollout', 'status', workload),
  ];
};

// --- Observed state ---------------------------------------------------------------

const describeVersionStatus = (name: string, status: ArmStatus | null): Inline => {
  if (status === null) return say`${name}: not found`;
  const images = joined(
    status.images.map(({ image }) => code(versionOf(image))),
    ', ',
  );
  const problem = status.problem === null ? say`` : say`: ${prose(status.problem)}`;
  return say`${name}: ${images}, ${status.ready} of ${status.replicas} pods ready${problem}`;
};

/** Renders the state of both versions and the route at the last poll, for a halted rollout. */
export const armLines = (rollout: Rollout): string | null => {
  const { observation } = rollout;
  if (observation === null) return null;
  const traffic =
    observation.traffic === null
      ? say`Route: ${prose(observation.trafficProblem ?? 'could not be read')}`
      : say`Route: ${formatWeight(observation.traffic.canary)} to the canary`;
  const lines = [
    describeVersionStatus('Canary', observation.canary),
    describeVersionStatus('Stable', observation.stable),
    traffic,
  ];
  return `State at ${formatTime(observation.at)}:\n${lines.map((line) => `- ${toMarkdown(line)}`).join('\n')}`;
};

/**
 * Describes the serving revision and the remaining recovery steps, for a workload whose canary becomes the next stable,
 * such as a Knative Service.
 */
const describeHaltedRevisionState = (rollout: Rollout, { stable, title }: RevisionStrategy): readonly Inline[] => {
  const { target } = rollout.plan;
  const describeJob = (command: CommandName): Inline =>
    accepts(rollout, command)
      ? say`a job with ${code(`command: ${command}`)} and ${code(`deployment: ${target.deployment}`)}`
      : say`a job with ${code('command: sweep')}`;
  return rollout.committedAt === null
    ? [
        say`${code(stable)} is safe to use, and traffic is pinned to it by name. The ${title} may still have the new version, so do not route traffic to the latest revision.`,
        say`After fixing the cause, run ${describeJob('abort')}, or rerun the workflow. Both deploy the old version again, and restore the original traffic block once it is ready.`,
      ]
    : [
        say`${code(target.canaryDeployment)} serves all traffic, pinned by name. Only the original traffic block still has to be restored.`,
        say`After fixing the cause, run ${describeJob('promote')}, or rerun the workflow.`,
      ];
};

/** Renders the advice for a halted rollout of revisions, which has no second Deployment to clean up. */
const renderHaltedRevisionAdvice = (rollout: Rollout, strategy: RevisionStrategy): readonly string[] => {
  const { target } = rollout.plan;
  const [first, ...rest] = describeHaltedRevisionState(rollout, strategy).map(toMarkdown);
  const inspectLines = target.routes.map(({ plural, apiVersion, name }) =>
    isPlainName(name) ? kubectlLine(target, 'get', `${plural}.${apiVersion.split('/')[0]}`, name) : null,
  );
  const annotateCommands = (['promote', 'abort'] as const)
    .filter((command) => (command === 'abort' || rollout.committedAt !== null) && accepts(rollout, command))
    .map((command) => annotateLine(target, command));
  // At most one of the two commands is accepted here.
  const commands = [...inspectLines.map((line) => (line === null ? null : `${line} -o yaml`)), ...annotateCommands];
  const isSafe = commands.every((line): line is string => line !== null);
  return [
    `**What to do.** ${first}\n${rest.map((line) => `- ${line}`).join('\n')}`,
    ...(isSafe ? [markdownFence(commands.join('\n'), 'sh')] : []),
  ];
};
