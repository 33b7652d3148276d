import { getApiGroup } from '../base/kube/objects.ts';
import type { ObjectRef } from '../base/kube/refs.ts';
import { buildStateObjectName } from '../base/kube/state-name.ts';
import type { CommandName } from '../base/model/command.ts';
import { getStateOwner } from '../base/model/group.ts';
import type { VersionStatus } from '../base/model/observation.ts';
import type { ContainerImage } from '../base/model/plan.ts';
import type { Rollout } from '../base/model/rollout.ts';
import { isStableUpdatedUnderTraffic } from '../base/model/serving.ts';
import type { ExistingCanary, PinnedAutoscaler, RevisionStrategy, Target } from '../base/model/target.ts';
import { isRollbackPlan } from '../base/model/whole-release.ts';
import { formatTime, formatWeight } from '../base/util/format.ts';
import { ALL_TRAFFIC, type Json } from '../base/util/units.ts';
import {
  hasHaltedAfterCleanup,
  isStableDeployedByUser,
  isStableUnableToTakeTraffic,
  wasStableChangedAfterPromotion,
} from '../core/rollout/status.ts';
import {
  buildKubectlAnnotateCommand,
  buildKubectlCommand,
  type CliName,
  describeCanaryCleanup,
  describeCommand,
  isShellSafeResourceName,
  wouldAcceptCommand,
} from './commands.ts';
import { toMarkdownCodeBlock } from './escape.ts';
import { type InlineText, inlineCode, inlineMessage, inlineText, joinInline, toMarkdown } from './inline.ts';
import { adviseKeepingStablePodReady, explainStableOutage } from './outage.ts';
import { getLastKnownWeight } from './subject.ts';
import { formatOldAndNewVersion, formatShortImageVersion, hasStableOldVersion } from './versions.ts';

type PinnedField = PinnedAutoscaler['pinnedFields'][number];

const getAutoscalerFieldName = ({ path }: PinnedField): string =>
  (path.split('/').at(-1) ?? path).replaceAll('~1', '/').replaceAll('~0', '~');

const formatAutoscalerValue = (value: Json): InlineText =>
  value === null ? inlineText`unset` : inlineCode(JSON.stringify(value));

/**
 * States that the autoscaler keeps the values that the rollout set until it ends, and lists the original values.
 * Returns null if there is no autoscaler.
 */
const describePinnedAutoscaler = ({ plan: { target } }: Rollout): InlineText | null => {
  const { autoscaler } = target;
  if (autoscaler === null) return null;
  const { kind, name } = autoscaler.ref;
  const fields = autoscaler.pinnedFields.map(
    (field) =>
      inlineText`${inlineCode(getAutoscalerFieldName(field))} at ${formatAutoscalerValue(field.pinnedValue)} (before: ${formatAutoscalerValue(field.originalValue)})`,
  );
  return inlineText`${kind} ${inlineCode(name)} stays pinned until the rollout ends: ${joinInline(fields, ', ')}.`;
};

/** Notes that the rollout's changes to the autoscaler stay in place while it is paused without a running job. */
export const renderAutoscalerNoteForPausedRollout = (rollout: Rollout): string | null => {
  const line = rollout.phase === 'left' ? describePinnedAutoscaler(rollout) : null;
  return line === null ? null : toMarkdown(line);
};

const isAnnotationField = ({ path }: PinnedField): boolean => path.startsWith('/metadata/annotations/');

const formatAnnotationRestoreArgument = (field: PinnedField): string =>
  typeof field.originalValue === 'string'
    ? `${getAutoscalerFieldName(field)}=${field.originalValue}`
    : `${getAutoscalerFieldName(field)}-`;

/**
 * Builds the commands that restore the autoscaler's original values, or none if there is no autoscaler. A command that
 * is not safe to paste is null.
 */
const buildAutoscalerRestoreCommands = (target: Target): readonly (string | null)[] => {
  if (target.autoscaler === null) return [];
  const { ref, pinnedFields } = target.autoscaler;
  const object = `${ref.plural}.${getApiGroup(ref)}/${ref.name}`;
  const commands: (string | null)[] = [];

  const specFields = pinnedFields.filter((field) => !isAnnotationField(field));
  if (specFields.length > 0) {
    const isSafe =
      isShellSafeResourceName(ref.name) &&
      specFields.every(({ originalValue }) => originalValue === null || typeof originalValue === 'number');
    const spec = Object.fromEntries(specFields.map((field) => [getAutoscalerFieldName(field), field.originalValue]));
    const command = isSafe ? buildKubectlCommand(target, 'patch', object) : null;
    commands.push(command === null ? null : `${command} --type merge -p '${JSON.stringify({ spec })}'`);
  }

  for (const field of pinnedFields.filter(isAnnotationField)) {
    const command = buildKubectlCommand(target, 'annotate', object, formatAnnotationRestoreArgument(field));
    commands.push(command === null ? null : `${command} --overwrite`);
  }
  return commands;
};

/** Lists the objects that the router created, as arguments for `kubectl delete`. */
const listRouterCreatedResources = ({ routerObjects = [] }: Target): readonly string[] =>
  routerObjects.map((ref) => `${ref.plural}.${getApiGroup(ref)}/${ref.name}`);

/** Lists the resources that were copied for the canary, as arguments for `kubectl delete`. */
const listResourcesCopiedForCanary = ({ copiedResources }: Target): readonly string[] =>
  copiedResources.map(({ ref }) => `${ref.plural}${getApiGroup(ref) === '' ? '' : `.${getApiGroup(ref)}`}/${ref.name}`);

const CHANGED_STABLE_ADVICE = inlineText`The canary is gone, and no rollout is open. Find out what changed stable. Unless that was a hotfix, release again.`;

const adviseOnIncompleteRelease = (target: Target, cliName: CliName): InlineText => {
  const advice = inlineText`Stable has the new version, and no rollout is open. Fix the cause and run again to apply the rest.`;
  if (target.wholeRelease?.haltMessage !== undefined)
    return inlineText`Stable has the earlier version, and no rollout is open. To restore the rest, release the earlier commit.`;
  // The next rollback would complete this one, and not undo it.
  if (target.wholeRelease && isRollbackPlan(target.wholeRelease)) return advice;
  const release = target.wholeRelease?.helm?.release;
  let rollback = describeCommand(cliName, 'rollback', target);
  if (release !== undefined && cliName === undefined)
    rollback = inlineText`${rollback}, plus ${inlineCode(`helm: upgrade ${release}`)}`;
  else if (release !== undefined) rollback = describeCommand(cliName, `rollback --helm 'upgrade ${release}'`, target);
  return inlineText`${advice} To undo the release, run ${rollback}.`;
};

/**
 * Renders the advice for a halted rollout: its state, the user's options and the commands. The read-only commands come
 * first.
 */
export const renderHaltedRolloutAdvice = (rollout: Rollout, cliName: CliName): readonly string[] => {
  if (rollout.phase !== 'halted') return [];
  if (wasStableChangedAfterPromotion(rollout)) return [`**What to do.** ${toMarkdown(CHANGED_STABLE_ADVICE)}`];
  if (hasHaltedAfterCleanup(rollout))
    return [`**What to do.** ${toMarkdown(adviseOnIncompleteRelease(rollout.plan.target, cliName))}`];
  if (rollout.reason?.code === 'lock-lost') {
    return [
      `**What to do.** ${toMarkdown(inlineText`Nothing. This run has stopped, and the run that holds the lock continues the rollout. The ${inlineCode('status')} command shows its progress.`)}`,
    ];
  }
  if (rollout.plan.target.revisions !== undefined)
    return renderHaltedRevisionAdvice(rollout, rollout.plan.target.revisions, cliName);
  const advice =
    rollout.promotion.committedAt === null
      ? listAdviceBeforeStableUpdate(rollout, cliName)
      : listAdviceAfterStableUpdate(rollout, cliName);
  const lines = [describePinnedAutoscaler(rollout), ...advice]
    .flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`]))
    .join('\n');
  return [
    `**What to do.** ${toMarkdown(describeWhichDeploymentServes(rollout))}\n${lines}`,
    ...renderRecoveryCommandBlocks(rollout),
  ];
};

/** Describes which version serves traffic after a halt, and which resources must not be deleted. */
export const describeHaltedState = (rollout: Rollout): InlineText | null => {
  if (wasStableChangedAfterPromotion(rollout)) return CHANGED_STABLE_ADVICE;
  const { revisions } = rollout.plan.target;
  return revisions === undefined
    ? describeWhichDeploymentServes(rollout)
    : (describeHaltedRevisionState(rollout, revisions, undefined)[0] ?? null);
};

const describeWhichDeploymentServes = (rollout: Rollout): InlineText => {
  const outage = explainStableOutage(rollout);
  if (outage !== null) return inlineText`${outage} Do not delete the canary's Deployment, Service or route backend.`;
  if (rollout.promotion.committedAt === null)
    return isStableUnableToTakeTraffic(rollout, rollout.observation)
      ? inlineText`Stable has no pods, so the canary keeps its traffic. Restore stable first.`
      : inlineText`Stable still runs the old version and is safe to use.`;
  if (getLastKnownWeight(rollout) === 0) return inlineText`Stable has all traffic.`;
  if (isStableServingDuringUpdate(rollout))
    return inlineText`The canary has ${formatWeight(getLastKnownWeight(rollout) ?? 0)} of the traffic. Stable serves the rest${hasStableOldVersion(rollout) ? '' : ' with the pods of its unfinished rolling update'}. Do not delete the canary's Deployment, Service or route backend.`;
  return inlineText`The canary is serving users. Do not delete its Deployment, Service or route backend until stable is ready and has the traffic.${adviseKeepingStablePodReady(rollout)}`;
};

/** True if stable is updated in place and still has some of the traffic. */
const isStableServingDuringUpdate = (rollout: Rollout): boolean => {
  const weight = getLastKnownWeight(rollout);
  return isStableUpdatedUnderTraffic(rollout.plan) && weight !== null && weight < ALL_TRAFFIC;
};

const describeCommandOrSweep = (rollout: Rollout, command: CommandName, cliName: CliName): InlineText =>
  wouldAcceptCommand(rollout, command)
    ? describeCommand(cliName, command, rollout.plan.target)
    : describeCommand(cliName, 'sweep');

const listAdviceBeforeStableUpdate = (rollout: Rollout, cliName: CliName): readonly InlineText[] => [
  inlineText`Check that the route sends 100% to stable. If users are affected, you can safely set the weight by hand.`,
  inlineText`After fixing the cause, run ${describeCommandOrSweep(rollout, 'abort', cliName)}, or release again. Both return the remaining traffic to stable and ${describeCanaryCleanup(rollout.plan.target, 'several')}.`,
];

/**
 * Lists how to finish or undo a rollout that halted after automatic rollback stopped being available. The advice
 * depends on the cause.
 */
const listAdviceAfterStableUpdate = (rollout: Rollout, cliName: CliName): readonly (InlineText | null)[] => {
  const canUpdateStable = rollout.plan.stableOwner === undefined;
  const { oldVersion, newVersion } = formatOldAndNewVersion(rollout.plan);
  const promote = inlineText`${describeCommand(cliName, 'promote', rollout.plan.target)} (with the cluster and metrics inputs of the release)`;
  const finish = inlineText`checks that stable runs the analysed version, shifts traffic back to it in analysed steps and ${describeCanaryCleanup(rollout.plan.target, 'one')}`;
  if (rollout.promotion.isUndoing)
    return [
      inlineText`Undo: make stable ready with the old version or a fix, then run ${describeCommand(cliName, 'abort')} again.`,
    ];
  switch (rollout.reason?.code) {
    case 'stable-not-updated':
      return [
        inlineText`Finish with your own deploy step: update stable to the analysed image (${newVersion}), then run ${describeCommand(cliName, 'resume')}.`,
        canUpdateStable
          ? inlineText`Or finish without it: run ${promote}. It updates stable itself, then ${finish}.`
          : null,
        describeHowToUndoHaltedRollout(rollout, oldVersion, cliName),
      ];
    case 'image-moved':
      return [
        inlineText`Stable pulled a different image under the same tag as the analysed one, so it ${isStableServingDuringUpdate(rollout) ? 'should get' : 'gets'} no traffic.${describeAnalysedImageIds(rollout)}`,
        inlineText`Finish: point the tag at the analysed image again, restart stable's pods${isStableServingDuringUpdate(rollout) ? '' : ' (they have no traffic)'}, then run ${promote}.`,
        inlineText`If the tag was not pushed again, this may be one image with two digests, which only the nodes' image lists show. Grant ${inlineCode('list')} on ${inlineCode('nodes')} (docs/guides/capacity.md), then run ${describeCommand(cliName, 'promote')}.`,
        describeHowToUndoHaltedRollout(rollout, oldVersion, cliName),
        inlineText`To prevent this, release by digest or with immutable tags.`,
      ];
    default:
      return [
        inlineText`Finish: fix the cause named in the headline, then run ${promote}. It ${canUpdateStable ? inlineText`updates stable to ${newVersion} if necessary, ` : ''}${finish}.`,
        describeHowToUndoHaltedRollout(rollout, oldVersion, cliName),
      ];
  }
};

const describeAnalysedImageIds = ({ observation }: Rollout): InlineText => {
  const ids = observation?.canary?.imageIds ?? [];
  return ids.length === 0 ? inlineText`` : inlineText` The analysed image is ${joinInline(ids.map(inlineCode), ', ')}.`;
};

const describeHowToUndoHaltedRollout = (rollout: Rollout, from: InlineText, cliName: CliName): InlineText => {
  const abort = describeCommand(cliName, 'abort');
  if (!wouldAcceptCommand(rollout, 'abort'))
    return inlineText`Undo: finish first, then run ${describeCommand(cliName, 'rollback')}.`;
  const fixNote = inlineText`Releasing a fixed version also does this first.`;
  if (hasStableOldVersion(rollout))
    return inlineText`Undo: stable was not changed, so ${abort} returns all traffic to it (${from}), once it is ready. ${fixNote}`;
  return isStableDeployedByUser(rollout)
    ? inlineText`Undo: deploy ${from} or a fix to stable, then run ${abort}. It returns all traffic to stable, once that is ready.`
    : inlineText`Undo: ${abort} reverts stable to ${from} and returns all traffic to it. A hotfix deployed to stable in the meantime is kept. ${fixNote}`;
};

// --- Recovery commands ------------------------------------------------------------

const renderShellCommandBlock = (title: string, groups: readonly (string | null)[]): readonly string[] => {
  const presentGroups = groups.filter((group) => group !== null);
  return presentGroups.length === 0 ? [] : [`${title}\n\n${toMarkdownCodeBlock(presentGroups.join('\n\n'), 'sh')}`];
};

/**
 * Renders the shell commands for recovering a halted rollout. A user either finishes the rollout or undoes it, so each
 * choice gets its own code block that can be pasted as a whole.
 */
const renderRecoveryCommandBlocks = (rollout: Rollout): readonly string[] => {
  const { target } = rollout.plan;
  const buildAnnotateGroup = (command: 'promote' | 'abort'): string | null =>
    wouldAcceptCommand(rollout, command)
      ? formatShellCommandGroup('Takes effect at the next sweep or run', [buildKubectlAnnotateCommand(target, command)])
      : null;
  const isCommitted = rollout.promotion.committedAt !== null;
  const revertStableGroup = isCommitted && isStableDeployedByUser(rollout) ? formatRevertStableCommands(rollout) : null;
  // These commands would undo only one of several Deployments, and delete the state of all.
  const manualUndo =
    isCommitted && target.groupDeployments === undefined
      ? renderShellCommandBlock(
          'Run each group only after the one before it has taken effect.',
          formatManualRollbackCommands(rollout),
        )
      : [];
  return [
    ...renderShellCommandBlock('**Inspect**', [formatShellCommandGroup('Read-only', buildInspectCommands(target))]),
    ...renderShellCommandBlock('**Finish**', [isCommitted ? buildAnnotateGroup('promote') : null]),
    ...renderShellCommandBlock(
      '**Undo**',
      buildAnnotateGroup('abort') === null ? [] : [revertStableGroup, buildAnnotateGroup('abort')],
    ),
    ...manualUndo.map(
      (text) => `<details><summary>Undo by hand, if no run can start</summary>\n\n${text}\n\n</details>`,
    ),
  ];
};

/**
 * Joins shell commands under a title comment. Returns null if there are none, or if any is not safe to paste, because
 * an incomplete procedure is worse than none.
 */
const formatShellCommandGroup = (title: string, commands: readonly (string | null)[]): string | null =>
  commands.length === 0 || commands.includes(null) ? null : [`# ${title}`, ...commands].join('\n');

const buildInspectCommands = (target: Target): readonly (string | null)[] => {
  const { deployment, canaryDeployment, routerObjects = [] } = target;
  const routes = [...target.routes, ...routerObjects];
  const isSafe =
    [deployment, canaryDeployment, ...routes.map(({ name }) => name)].every(isShellSafeResourceName) &&
    routes.every(({ plural }) => /^[a-z]+$/.test(plural));
  if (!isSafe) return [null];
  return [
    buildKubectlCommand(target, 'get', 'deployments', deployment, canaryDeployment),
    buildKubectlCommand(target, 'describe', 'deployment', deployment),
    ...routes.map((route) =>
      appendYamlOutputFlag(
        buildKubectlCommand(
          { ...target, namespace: route.namespace },
          'get',
          formatKubectlResourceType(route),
          route.name,
        ),
      ),
    ),
  ];
};

const appendYamlOutputFlag = (command: string | null): string | null =>
  command === null ? null : `${command} -o yaml`;

/**
 * Builds the kubectl commands that restore the images and replicas of a canary Deployment that the user provided. That
 * Deployment is never deleted.
 */
const buildCanaryRestoreCommands = (
  target: Target,
  { images, replicas }: ExistingCanary,
): readonly (string | null)[] => {
  const changes = images.map(({ container, image }) => `${container}=${image}`);
  const deployment = `deployment/${target.canaryDeployment}`;
  const scale = buildKubectlCommand(target, 'scale', deployment);
  return [
    buildKubectlCommand(target, 'set', 'image', deployment, ...changes),
    scale === null ? null : `${scale} --replicas=${replicas}`,
  ];
};

const formatRevertStableCommands = (rollout: Rollout): string | null =>
  hasStableOldVersion(rollout)
    ? null
    : formatShellCommandGroup('Revert stable to the old version', buildRevertStableCommands(rollout));

const formatManualRollbackCommands = (rollout: Rollout): readonly (string | null)[] => {
  const revertStableGroup = formatRevertStableCommands(rollout);
  // Without a command that first reverts stable, no undo commands are offered. The other commands would delete the
  // canary while it is the only version that serves traffic.
  if (revertStableGroup === null && !hasStableOldVersion(rollout)) return [];
  const { target } = rollout.plan;
  return [
    revertStableGroup,
    formatShellCommandGroup(describeHowToReturnTrafficToStable(target), buildReturnTrafficToStableCommands(target)),
    formatShellCommandGroup('Clean up once the canary gets no more requests', buildCleanupCommands(target)),
  ];
};

const buildReturnTrafficToStableCommands = (target: Target): readonly (string | null)[] => [
  ...target.routes.map((route) =>
    buildKubectlCommand(
      { ...target, namespace: route.namespace },
      'edit',
      formatKubectlResourceType(route),
      route.name,
    ),
  ),
  ...listRouterCreatedResources(target).map((resource) => buildKubectlCommand(target, 'delete', resource)),
];

const buildCleanupCommands = (target: Target): readonly (string | null)[] => {
  const commands: (string | null)[] = [];
  const resourcesToDelete: string[] = [];
  if (target.existingCanary === null) resourcesToDelete.push(`deployment/${target.canaryDeployment}`);
  else commands.push(...buildCanaryRestoreCommands(target, target.existingCanary));
  if (target.canaryService !== null) resourcesToDelete.push(`service/${target.canaryService}`);
  resourcesToDelete.push(...listResourcesCopiedForCanary(target));
  if (resourcesToDelete.length > 0) commands.push(buildKubectlCommand(target, 'delete', ...resourcesToDelete));

  commands.push(...buildAutoscalerRestoreCommands(target));
  const stateName = buildStateObjectName(getStateOwner(target));
  commands.push(buildKubectlCommand(target, 'delete', `configmap/${stateName}`, `lease/${stateName}`));
  return commands;
};

const formatKubectlResourceType = ({ plural, apiVersion }: ObjectRef): string =>
  apiVersion === 'v1' ? plural : `${plural}.${apiVersion.split('/')[0] ?? ''}`;

const describeHowToReturnTrafficToStable = ({ selectors }: Target): string =>
  selectors === undefined
    ? 'Send 100% to stable and remove the canary backend from the route'
    : "Point the Service's selector back at stable's pods";

const buildRevertStableCommands = ({ plan }: Rollout): readonly (string | null)[] => {
  const { target, fromImages } = plan;
  const images = target.images.map(({ container }) => fromImages.find((old) => old.container === container) ?? null);
  const oldImages = images.filter((image): image is ContainerImage => image !== null);
  if (oldImages.length < images.length || !isShellSafeResourceName(target.deployment)) return [null];
  const workload = `deployment/${target.deployment}`;
  // The whole pod template was replaced, so resetting the images alone would not restore stable's old version.
  if (target.template !== null)
    return [
      buildKubectlCommand(target, 'rollout', 'undo', workload),
      buildKubectlCommand(target, 'rollout', 'status', workload),
    ];
  return [
    buildKubectlCommand(
      target,
      'set',
      'image',
      workload,
      ...oldImages.map(({ container, image }) => `${container}=${image}`),
    ),
    buildKubectlCommand(target, 'rollout', 'status', workload),
  ];
};

// --- Observed state ---------------------------------------------------------------

const describeVersionStatus = (name: string, status: VersionStatus | null): InlineText => {
  if (status === null) return inlineText`${name}: not found`;
  const images = joinInline(
    status.images.map(({ image }) => inlineCode(formatShortImageVersion(image))),
    ', ',
  );
  const problem = status.problem === null ? inlineText`` : inlineText`: ${inlineMessage(status.problem)}`;
  return inlineText`${name}: ${images}, ${status.ready} of ${status.replicas} pods ready${problem}`;
};

/** Renders the state of both versions and the route at the last poll, for a halted rollout. */
export const renderLastObservedState = (rollout: Rollout): string | null => {
  const { observation } = rollout;
  if (observation === null) return null;
  const traffic =
    observation.observedTraffic === null
      ? inlineText`Route: ${inlineMessage(observation.trafficProblem ?? 'could not be read')}`
      : inlineText`Route: ${formatWeight(observation.observedTraffic.canary)} to the canary`;
  const lines = [
    describeVersionStatus('Canary', observation.canary),
    describeVersionStatus('Stable', observation.stable),
    traffic,
  ];
  return `State at ${formatTime(observation.polledAt)}:\n${lines.map((line) => `- ${toMarkdown(line)}`).join('\n')}`;
};

/**
 * Describes which revision serves traffic after a halt, and how to recover. This is for a workload whose canary becomes
 * the next stable, such as a Knative Service.
 */
const describeHaltedRevisionState = (
  rollout: Rollout,
  { stable, title }: RevisionStrategy,
  cliName: CliName,
): readonly InlineText[] => {
  const { target } = rollout.plan;
  if (rollout.promotion.committedAt === null)
    return [
      inlineText`${inlineCode(stable)} is safe to use, and traffic is pinned to it by name. The ${title} may still have the new version, so do not route traffic to the latest revision.`,
      inlineText`After fixing the cause, run ${describeCommandOrSweep(rollout, 'abort', cliName)}, or release again. Both deploy the old version again, and restore the original traffic block once it is ready.`,
    ];
  return [
    inlineText`${inlineCode(target.canaryDeployment)} serves all traffic, pinned by name. Only the original traffic block still has to be restored.`,
    inlineText`After fixing the cause, run ${describeCommandOrSweep(rollout, 'promote', cliName)}, or release again.`,
  ];
};

/**
 * Renders the advice for a halted rollout of a workload with its own revisions, such as a Knative Service. There is no
 * canary Deployment to clean up.
 */
const renderHaltedRevisionAdvice = (
  rollout: Rollout,
  strategy: RevisionStrategy,
  cliName: CliName,
): readonly string[] => {
  const { target } = rollout.plan;
  const [first, ...rest] = describeHaltedRevisionState(rollout, strategy, cliName).map(toMarkdown);
  const inspectLines = target.routes.map(({ plural, apiVersion, name }) =>
    isShellSafeResourceName(name)
      ? buildKubectlCommand(target, 'get', `${plural}.${apiVersion.split('/')[0]}`, name)
      : null,
  );
  const annotateCommands = (['promote', 'abort'] as const)
    .filter(
      (command) =>
        (command === 'abort' || rollout.promotion.committedAt !== null) && wouldAcceptCommand(rollout, command),
    )
    .map((command) => buildKubectlAnnotateCommand(target, command));
  // At most one of `promote` and `abort` is accepted here, so the code block is safe to paste as a whole.
  const commands = [...inspectLines.map((line) => (line === null ? null : `${line} -o yaml`)), ...annotateCommands];
  const advice = `**What to do.** ${first}\n${rest.map((line) => `- ${line}`).join('\n')}`;
  if (commands.includes(null)) return [advice];
  return [advice, toMarkdownCodeBlock(commands.join('\n'), 'sh')];
};
