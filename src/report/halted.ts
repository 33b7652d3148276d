import { groupOf, type ObjectRef } from '../kube/objects/objects.ts';
import { stateName } from '../kube/objects/state-name.ts';
import { isDeployedByUser, isInPlace } from '../rollout/machine/phases/in-place.ts';
import { isStableGone } from '../rollout/machine/transitions.ts';
import type { CommandName } from '../rollout/model/command.ts';
import type { Autoscaler, ContainerImage, Pair, RevisionStrategy, Target } from '../rollout/model/plan.ts';
import type { ArmStatus, Rollout } from '../rollout/model/rollout.ts';
import { formatTime, formatWeight } from '../util/format.ts';
import { ALL_TRAFFIC, type Json } from '../util/units.ts';
import { accepts, annotateLine, canaryEnds, isPlainName, kubectlLine } from './commands.ts';
import { markdownFence } from './escape.ts';
import { code, type Inline, joined, prose, say, toMarkdown } from './inline.ts';
import { isOldStable, knownWeight, versionOf, versions } from './subject.ts';

type Field = Autoscaler['fields'][number];

const nameOf = ({ path }: Field): string =>
  (path.split('/').at(-1) ?? path).replaceAll('~1', '/').replaceAll('~0', '~');

const textOf = (value: Json): Inline => (value === null ? say`absent` : code(JSON.stringify(value)));

/** That the autoscaler stays held while a rollout stands, with what it had; null without one. */
const heldLine = ({ plan: { target } }: Rollout): Inline | null => {
  const { autoscaler } = target;
  if (autoscaler === null) return null;
  const { kind, name } = autoscaler.ref;
  const fields = autoscaler.fields.map(
    (field) => say`${code(nameOf(field))} at ${textOf(field.held)} (before: ${textOf(field.was)})`,
  );
  return say`${kind} ${code(name)} stays held until the rollout ends: ${joined(fields, ', ')}.`;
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
  if (rollout.reason?.code === 'lock-lost') {
    return [
      `**What to do.** ${toMarkdown(say`Nothing here: this run writes nothing more, and the run that has the lock drives the rollout. ${code('command: status')} shows it.`)}`,
    ];
  }
  if (rollout.plan.target.succeeds !== undefined) return haltedVersions(rollout, rollout.plan.target.succeeds);
  const advice = rollout.committedAt === null ? beforeCommit(rollout) : afterCommit(rollout);
  const lines = [heldLine(rollout), ...advice]
    .flatMap((line) => (line === null ? [] : [`- ${toMarkdown(line)}`]))
    .join('\n');
  return [`**What to do.** ${toMarkdown(first(rollout))}\n${lines}`, ...commandBlocks(rollout)];
};

const first = (rollout: Rollout): Inline =>
  rollout.committedAt === null && isStableGone(rollout, rollout.observation)
    ? say`Stable has no pods, so the canary keeps its traffic. Restore stable first.`
    : rollout.committedAt === null
      ? say`Stable still runs the old version, and is the copy to rely on.`
      : knownWeight(rollout) === 0
        ? say`Stable has all traffic.`
        : isShared(rollout)
          ? say`Both serve: the canary has ${formatWeight(knownWeight(rollout) ?? 0)} of the traffic, stable the rest, with the pods that its rolling update kept or brought up. Do not delete the canary's Deployment or Service, nor its entry in the route.`
          : say`The canary serves: do not delete its Deployment or Service, nor its entry in the route, before stable is ready and has the traffic.`;

/** Stable was to be updated in place, and still has users. */
const isShared = (rollout: Rollout): boolean => {
  const weight = knownWeight(rollout);
  return isInPlace(rollout.plan) && weight !== null && weight < ALL_TRAFFIC;
};

const beforeCommit = (rollout: Rollout): readonly Inline[] => [
  say`Look at the route: stable should have all the weight. Set it by hand where users are hurt; the rollout accepts that.`,
  accepts(rollout, 'abort')
    ? say`When the cause is mended: a job with ${code('command: abort')} and ${code(`deployment: ${rollout.plan.target.deployment}`)}, or the next run of the workflow. Both return what is left of the traffic and ${canaryEnds(rollout.plan.target, 'several')}.`
    : say`When the cause is mended: a job with ${code('command: sweep')}, or the next run of the workflow. Both return what is left of the traffic and ${canaryEnds(rollout.plan.target, 'several')}.`,
];

/** Per cause: what was tried, and the two ways out. */
const afterCommit = (rollout: Rollout): readonly Inline[] => {
  const { from, to } = versions(rollout.plan);
  const promote = say`a job with ${code('command: promote')} and ${code(`deployment: ${rollout.plan.target.deployment}`)} (cluster and metrics as for the release)`;
  const finish = say`compares stable with what was judged, returns the traffic to it in judged steps and ${canaryEnds(rollout.plan.target, 'one')}`;
  if (rollout.undoes)
    return [
      say`Undo: make stable ready with the old version or a fix, then run a job with ${code('command: abort')} again.`,
    ];
  switch (rollout.reason?.code) {
    case 'stable-not-updated':
      return [
        say`Finish with your own deploy step: let it bring stable to the judged image (${to}), then ${code('command: resume')}.`,
        say`Or finish without it: ${promote}. It updates stable itself, then ${finish}.`,
        undo(rollout, from),
      ];
    case 'image-moved':
      return [
        say`Stable pulled an image that is not the one that was judged, though it has the same name; so it ${isShared(rollout) ? 'should get' : 'gets'} no traffic.${analysedIds(rollout)}`,
        say`Finish: let the name lead to the judged image again, restart stable's pods${isShared(rollout) ? '' : ' (they have no traffic)'}, then ${promote}.`,
        say`If nobody has pushed the name again: two builds can be one image with two digests, which only nodes tell. Let the job list ${code('nodes')} (docs/guides/capacity.md), then ${code('command: promote')}.`,
        undo(rollout, from),
        say`To keep it from happening again, release by digest or by tags that are never reused.`,
      ];
    default:
      return [
        say`Finish: fix the cause in the first line, then run ${promote}. It updates stable to ${to} where that is still to be done, ${finish}.`,
        undo(rollout, from),
      ];
  }
};

const analysedIds = ({ observation }: Rollout): Inline => {
  const ids = observation?.canary?.imageIds ?? [];
  return ids.length === 0 ? say`` : say` Judged was ${joined(ids.map(code), ', ')}.`;
};

const undo = (rollout: Rollout, from: Inline): Inline => {
  const abort = say`a job with ${code('command: abort')}`;
  if (!accepts(rollout, 'abort')) return say`Undo: finish first, then run a job with ${code('command: rollback')}.`;
  const fix = say`A release of a fixed version does the same first.`;
  if (isOldStable(rollout))
    return say`Undo: stable was not changed; ${abort} returns all traffic to it (${from}), once it is ready. ${fix}`;
  return isDeployedByUser(rollout)
    ? say`Undo: deploy ${from} or a fix to stable, then run ${abort}. It returns all traffic to stable, once that is ready.`
    : say`Undo: ${abort} reverts stable to ${from} and returns all traffic to it. A hotfix that stable has by then stays. ${fix}`;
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
      ? commandGroup('the next sweep or run acts on it', [annotateLine(target, command)])
      : null;
  const isCommitted = rollout.committedAt !== null;
  const stableBack = isCommitted && isDeployedByUser(rollout) ? stableBackGroup(rollout) : null;
  const byHand = isCommitted
    ? block('Run each group only after the one before it has taken effect.', byHandGroups(rollout))
    : [];
  return [
    ...block('**Inspect**', [commandGroup('look, nothing is written', inspectCommands(target))]),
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
    ...routes.map((route) => yamlOf(kubectlLine(target, 'get', kindOf(route), route.name))),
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
  isOldStable(rollout) ? null : commandGroup('revert stable to the old version', stableBackCommands(rollout));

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
    commandGroup('then all weight to stable, and the entry of the canary out of the route', [
      ...routes.map((route) => kubectlLine(target, 'edit', kindOf(route), route.name)),
      ...madeWords(target).map((word) => kubectlLine(target, 'delete', word)),
    ]),
    commandGroup('then, when the canary gets no request any more', [
      ...back,
      ...(objects.length === 0 ? [] : [kubectlLine(target, 'delete', ...objects)]),
      ...releaseCommands(target),
      kubectlLine(target, 'delete', `configmap/${state}`, `lease/${state}`),
    ]),
  ];
};

const kindOf = ({ plural, apiVersion }: ObjectRef): string => `${plural}.${apiVersion.split('/')[0] ?? ''}`;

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
  if (status === null) return say`${name}: not there`;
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
      ? say`route: ${prose(observation.trafficProblem ?? 'could not be read')}`
      : say`route: ${formatWeight(observation.traffic.canary)} to the canary`;
  const lines = [arm('stable', observation.stable), arm('canary', observation.canary), traffic];
  return `Seen at ${formatTime(observation.at)}:\n${lines.map((line) => `- ${toMarkdown(line)}`).join('\n')}`;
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
        say`${code(stable)} is the copy to rely on, and has its traffic by its name. The ${title} may still have the new version: do not let its traffic follow the latest one.`,
        say`When the cause is mended: ${job('abort')}, or the next run of the workflow. Both deploy the old version again, and put the traffic's own form back when that is ready.`,
      ]
    : [
        say`${code(target.canaryDeployment)} serves everybody, by its name. Only the traffic's own form is still to be put back.`,
        say`When the cause is mended: ${job('promote')}, or the next run of the workflow.`,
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
