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

type Field = Autoscaler['fields'][number];

const nameOf = ({ path }: Field): string =>
  (path.split('/').at(-1) ?? path).replaceAll('~1', '/').replaceAll('~0', '~');

const textOf = (value: Json): Inline => (value === null ? say`unset` : code(JSON.stringify(value)));

/** That the autoscaler stays held while a rollout stands, with what it had; null without one. */
const heldLine = ({ plan: { target } }: Rollout): Inline | null => {
  const { autoscaler } = target;
  if (autoscaler === null) return null;
  const { kind, name } = autoscaler.ref;
  const fields = autoscaler.fields.map(
    (field) => say`${code(nameOf(field))} at ${textOf(field.held)} (before: ${textOf(field.was)})`,
  );
  return say`${kind} ${code(name)} stays pinned until the rollout ends: ${joined(fields, ', ')}.`;
};

/** The same for one that was left on purpose: its autoscaler waits with it. */
export const leftHeldLine = (rollout: Rollout): string | null => {
  const line = rollout.phase === 'left' ? heldLine(rollout) : null;
  return line === null ? null : toMarkdown(line);
};

const isAnnotation = ({ path }: Field): boolean => path.startsWith('/metadata/annotations/');

const annotationBack = (field: Field): string =>
  typeof field.was === 'string' ? `${nameOf(field)}=${field.was}` : `${nameOf(field)}-`;

/** Gives the autoscaler back what it had; [] without one, null for what could not be pasted safely. */
const releaseCommands = (target: Target): readonly (string | null)[] => {
  const { autoscaler } = target;
  if (autoscaler === null) return [];
  const { ref, fields } = autoscaler;
  const annotations = fields.filter(isAnnotation);
  const spec = fields.filter((field) => !isAnnotation(field));
  const isSafe = isPlainName(ref.name) && spec.every(({ was }) => was === null || typeof was === 'number');
  const object = `${ref.plural}.${groupOf(ref)}/${ref.name}`;
  const patch = JSON.stringify({ spec: Object.fromEntries(spec.map((field) => [nameOf(field), field.was])) });
  const line = isSafe ? kubectlLine(target, 'patch', object) : null;
  return [
    ...(spec.length === 0 ? [] : [line === null ? null : `${line} --type merge -p '${patch}'`]),
    ...annotations.map((field) => {
      const back = kubectlLine(target, 'annotate', object, annotationBack(field));
      return back === null ? null : `${back} --overwrite`;
    }),
  ];
};

/** What the router made, as words of `kubectl delete`. */
const madeWords = ({ made = [] }: Target): readonly string[] =>
  made.map((ref) => `${ref.plural}.${groupOf(ref)}/${ref.name}`);

/** The canary's copies as words of `kubectl delete`. */
const copyWords = ({ companions }: Target): readonly string[] =>
  companions.map(({ ref }) => `${ref.plural}${groupOf(ref) === '' ? '' : `.${groupOf(ref)}`}/${ref.name}`);

/** For `halted`: what is where, what a person can do, and the commands. The first ones only read. */
export const haltedLines = (rollout: Rollout): readonly string[] => {
  if (rollout.phase !== 'halted') return [];
  if (isIncomplete(rollout)) return [INCOMPLETE_ADVICE];
  if (rollout.reason?.code === 'lock-lost') {
    return [
      `**What to do.** ${toMarkdown(say`Nothing. This run has stopped, and the run that holds the lock continues the rollout. ${code('command: status')} shows its progress.`)}`,
    ];
  }
  if (rollout.plan.target.succeeds !== undefined) return haltedVersions(rollout, rollout.plan.target.succeeds);
  const advice = rollout.committedAt === null ? beforeCommit(rollout) : afterCommit(rollout);
  const lines = [heldLine(rollout), ...advice]
    .flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`]))
    .join('\n');
  return [`**What to do.** ${toMarkdown(deploymentsState(rollout))}\n${lines}`, ...commandBlocks(rollout)];
};

/** Which version serves, and what must not be deleted. */
export const haltedState = (rollout: Rollout): Inline | null => {
  const { succeeds } = rollout.plan.target;
  return succeeds === undefined ? deploymentsState(rollout) : (stateOf(rollout, succeeds)[0] ?? null);
};

const deploymentsState = (rollout: Rollout): Inline => {
  const outage = explainOutage(rollout);
  if (outage !== null) return say`${outage} Do not delete the canary's Deployment, Service or route backend.`;
  if (rollout.committedAt === null)
    return isStableGone(rollout, rollout.observation)
      ? say`Stable has no pods, so the canary keeps its traffic. Restore stable first.`
      : say`Stable still runs the old version and is safe to use.`;
  if (knownWeight(rollout) === 0) return say`Stable has all traffic.`;
  if (isShared(rollout))
    return say`The canary has ${formatWeight(knownWeight(rollout) ?? 0)} of the traffic. Stable serves the rest${isOldStable(rollout) ? '' : ' with the pods of its unfinished rolling update'}. Do not delete the canary's Deployment, Service or route backend.`;
  return say`The canary is serving users. Do not delete its Deployment, Service or route backend until stable is ready and has the traffic.${adviseKeepingStable(rollout)}`;
};

/** Stable was to be updated in place, and still has users. */
const isShared = (rollout: Rollout): boolean => {
  const weight = knownWeight(rollout);
  return updatesUnderTraffic(rollout.plan) && weight !== null && weight < ALL_TRAFFIC;
};

const beforeCommit = (rollout: Rollout): readonly Inline[] => [
  say`Check that the route sends 100% to stable. If users are affected, you can safely set the weight by hand.`,
  accepts(rollout, 'abort')
    ? say`After fixing the cause, run a job with ${code('command: abort')} and ${code(`deployment: ${rollout.plan.target.deployment}`)}, or rerun the workflow. Both return the remaining traffic to stable and ${canaryEnds(rollout.plan.target, 'several')}.`
    : say`After fixing the cause, run a job with ${code('command: sweep')}, or rerun the workflow. Both return the remaining traffic to stable and ${canaryEnds(rollout.plan.target, 'several')}.`,
];

/** Per cause: what was tried, and the two ways out. */
const afterCommit = (rollout: Rollout): readonly Inline[] => {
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
        undo(rollout, from),
      ];
    case 'image-moved':
      return [
        say`Stable pulled a different image under the same tag as the analysed one, so it ${isShared(rollout) ? 'should get' : 'gets'} no traffic.${analysedIds(rollout)}`,
        say`Finish: point the tag at the analysed image again, restart stable's pods${isShared(rollout) ? '' : ' (they have no traffic)'}, then run ${promote}.`,
        say`If the tag was not pushed again, this may be one image with two digests, which only the nodes' image lists show. Allow the job to list ${code('nodes')} (docs/guides/capacity.md), then run ${code('command: promote')}.`,
        undo(rollout, from),
        say`To prevent this, release by digest or with immutable tags.`,
      ];
    default:
      return [
        say`Finish: fix the cause named in the headline, then run ${promote}. It updates stable to ${to} if necessary, ${finish}.`,
        undo(rollout, from),
      ];
  }
};

const analysedIds = ({ observation }: Rollout): Inline => {
  const ids = observation?.canary?.imageIds ?? [];
  return ids.length === 0 ? say`` : say` The analysed image is ${joined(ids.map(code), ', ')}.`;
};

const undo = (rollout: Rollout, from: Inline): Inline => {
  const abort = say`a job with ${code('command: abort')}`;
  if (!accepts(rollout, 'abort')) return say`Undo: finish first, then run a job with ${code('command: rollback')}.`;
  const fix = say`Releasing a fixed version also does this first.`;
  if (isOldStable(rollout))
    return say`Undo: stable was not changed, so ${abort} returns all traffic to it (${from}), once it is ready. ${fix}`;
  return isDeployedByUser(rollout)
    ? say`Undo: deploy ${from} or a fix to stable, then run ${abort}. It returns all traffic to stable, once that is ready.`
    : say`Undo: ${abort} reverts stable to ${from} and returns all traffic to it. A hotfix deployed to stable in the meantime is kept. ${fix}`;
};

// --- commands -------------------------------------------------------------------

const block = (title: string, groups: readonly (string | null)[]): readonly string[] => {
  const present = groups.filter((group) => group !== null);
  return present.length === 0 ? [] : [`${title}\n\n${markdownFence(present.join('\n\n'), 'sh')}`];
};

/** Finish and Undo exclude each other, so each has a block that can be pasted whole. */
const commandBlocks = (rollout: Rollout): readonly string[] => {
  const { target } = rollout.plan;
  const annotate = (command: 'promote' | 'abort'): string | null =>
    accepts(rollout, command)
      ? commandGroup('Takes effect at the next sweep or run', [annotateLine(target, command)])
      : null;
  const isCommitted = rollout.committedAt !== null;
  const stableBack = isCommitted && isDeployedByUser(rollout) ? stableBackGroup(rollout) : null;
  const byHand = isCommitted
    ? block('Run each group only after the one before it has taken effect.', byHandGroups(rollout))
    : [];
  return [
    ...block('**Inspect**', [commandGroup('Read-only', inspectCommands(target))]),
    ...block('**Finish**', [isCommitted ? annotate('promote') : null]),
    ...block('**Undo**', annotate('abort') === null ? [] : [stableBack, annotate('abort')]),
    ...byHand.map((text) => `<details><summary>Undo by hand, if no job can run</summary>\n\n${text}\n\n</details>`),
  ];
};

/** null: a name in it could not be pasted safely, and half of a recipe is worse than none. */
const commandGroup = (title: string, commands: readonly (string | null)[]): string | null =>
  commands.length === 0 || commands.includes(null) ? null : [`# ${title}`, ...commands].join('\n');

const inspectCommands = (target: Target): readonly (string | null)[] => {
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
      yamlOf(kubectlLine({ ...target, namespace: route.namespace }, 'get', kindOf(route), route.name)),
    ),
  ];
};

const yamlOf = (command: string | null): string | null => (command === null ? null : `${command} -o yaml`);

/** The user's own canary Deployment is never deleted. */
const giveBackCommands = (target: Target, { images, replicas }: Pair): readonly (string | null)[] => {
  const changes = images.map(({ container, image }) => `${container}=${image}`);
  const deployment = `deployment/${target.canaryDeployment}`;
  const scale = kubectlLine(target, 'scale', deployment);
  return [
    kubectlLine(target, 'set', 'image', deployment, ...changes),
    scale === null ? null : `${scale} --replicas=${replicas}`,
  ];
};

const stableBackGroup = (rollout: Rollout): string | null =>
  isOldStable(rollout) ? null : commandGroup('Revert stable to the old version', stableBackCommands(rollout));

const byHandGroups = (rollout: Rollout): readonly (string | null)[] => {
  const stableBack = stableBackGroup(rollout);
  // Without its first step the rest would take the only copy away that serves.
  if (stableBack === null && !isOldStable(rollout)) return [];
  const { canaryDeployment, canaryService, deployment, routes } = rollout.plan.target;
  const { target } = rollout.plan;
  const { pair } = target;
  const objects = [
    ...(pair === null ? [`deployment/${canaryDeployment}`] : []),
    ...(canaryService === null ? [] : [`service/${canaryService}`]),
    ...copyWords(target),
  ];
  const back = pair === null ? [] : giveBackCommands(target, pair);
  const state = stateName(deployment);
  return [
    stableBack,
    commandGroup(toStableTitle(target), [
      ...routes.map((route) =>
        kubectlLine({ ...target, namespace: route.namespace }, 'edit', kindOf(route), route.name),
      ),
      ...madeWords(target).map((word) => kubectlLine(target, 'delete', word)),
    ]),
    commandGroup('Clean up once the canary gets no more requests', [
      ...back,
      ...(objects.length === 0 ? [] : [kubectlLine(target, 'delete', ...objects)]),
      ...releaseCommands(target),
      kubectlLine(target, 'delete', `configmap/${state}`, `lease/${state}`),
    ]),
  ];
};

const kindOf = ({ plural, apiVersion }: ObjectRef): string =>
  apiVersion === 'v1' ? plural : `${plural}.${apiVersion.split('/')[0] ?? ''}`;

const toStableTitle = ({ selectors }: Target): string =>
  selectors === undefined
    ? 'Send 100% to stable and remove the canary backend from the route'
    : "Point the Service's selector back at stable's pods";

const stableBackCommands = ({ plan }: Rollout): readonly (string | null)[] => {
  const { target, fromImages } = plan;
  const images = target.images.map(({ container }) => fromImages.find((old) => old.container === container) ?? null);
  const known = images.filter((image): image is ContainerImage => image !== null);
  if (known.length < images.length || !isPlainName(target.deployment)) return [null];
  const workload = `deployment/${target.deployment}`;
  // A whole template was put in, so that images alone do not bring back what stable ran.
  if (target.template !== null)
    return [kubectlLine(target, 'rollout', 'undo', workload), kubectlLine(target, 'rollout', 'status', workload)];
  return [
    kubectlLine(target, 'set', 'image', workload, ...known.map(({ container, image }) => `${container}=${image}`)),
    kubectlLine(target, 'rollout', 'status', workload),
  ];
};

// --- what is where ----------------------------------------------------------------

const arm = (name: string, status: ArmStatus | null): Inline => {
  if (status === null) return say`${name}: not found`;
  const images = joined(
    status.images.map(({ image }) => code(versionOf(image))),
    ', ',
  );
  const problem = status.problem === null ? say`` : say`: ${prose(status.problem)}`;
  return say`${name}: ${images}, ${status.ready} of ${status.replicas} pods ready${problem}`;
};

/** What the last look at the cluster showed of both arms and of the route, for a rollout that halted. */
export const armLines = (rollout: Rollout): string | null => {
  const { observation } = rollout;
  if (observation === null) return null;
  const traffic =
    observation.traffic === null
      ? say`Route: ${prose(observation.trafficProblem ?? 'could not be read')}`
      : say`Route: ${formatWeight(observation.traffic.canary)} to the canary`;
  const lines = [arm('Canary', observation.canary), arm('Stable', observation.stable), traffic];
  return `State at ${formatTime(observation.at)}:\n${lines.map((line) => `- ${toMarkdown(line)}`).join('\n')}`;
};

/** Where the canary is the next stable: who serves, and what is left to be done. */
const stateOf = (rollout: Rollout, { stable, title }: RevisionStrategy): readonly Inline[] => {
  const { target } = rollout.plan;
  const job = (command: CommandName): Inline =>
    accepts(rollout, command)
      ? say`a job with ${code(`command: ${command}`)} and ${code(`deployment: ${target.deployment}`)}`
      : say`a job with ${code('command: sweep')}`;
  return rollout.committedAt === null
    ? [
        say`${code(stable)} is safe to use, and traffic is pinned to it by name. The ${title} may still have the new version, so do not route traffic to the latest revision.`,
        say`After fixing the cause, run ${job('abort')}, or rerun the workflow. Both deploy the old version again, and restore the original traffic block once it is ready.`,
      ]
    : [
        say`${code(target.canaryDeployment)} serves all traffic, pinned by name. Only the original traffic block still has to be restored.`,
        say`After fixing the cause, run ${job('promote')}, or rerun the workflow.`,
      ];
};

/** For `halted`, where there is no second Deployment to care for. */
const haltedVersions = (rollout: Rollout, succession: RevisionStrategy): readonly string[] => {
  const { target } = rollout.plan;
  const [first, ...rest] = stateOf(rollout, succession).map(toMarkdown);
  const inspect = target.routes.map(({ plural, apiVersion, name }) =>
    isPlainName(name) ? kubectlLine(target, 'get', `${plural}.${apiVersion.split('/')[0]}`, name) : null,
  );
  const annotate = (['promote', 'abort'] as const)
    .filter((command) => (command === 'abort' || rollout.committedAt !== null) && accepts(rollout, command))
    .map((command) => annotateLine(target, command));
  // At most one of the two commands is accepted here.
  const commands = [...inspect.map((line) => (line === null ? null : `${line} -o yaml`)), ...annotate];
  const isSafe = commands.every((line): line is string => line !== null);
  return [
    `**What to do.** ${first}\n${rest.map((line) => `- ${line}`).join('\n')}`,
    ...(isSafe ? [markdownFence(commands.join('\n'), 'sh')] : []),
  ];
};
