import { atInput } from '../../findings/position.ts';
import type { FindConversions } from '../../kube/manifests/read.ts';
import { type OtherWorkload, onlyDeployments, otherWorkload } from '../../kube/objects/other-workloads.ts';
import type { Ms } from '../../util/units.ts';
import { randomIn } from './credentials.ts';
import { LONGEST_DURATION, parseDuration } from './durations.ts';
import { type NameForm, nameProblem, readName } from './names.ts';
import type { WorkspaceText } from './path.ts';
import { type Reports, type ScalarTree, type Tree, under } from './tree.ts';
import { quote, suggestion } from './words.ts';

/** The value of an input, and whether it came from the workflow or from the config file. */
export interface Given {
  readonly tree: Tree;
  readonly source: 'input' | 'file';
}

export interface Reading extends Reports {
  /** null when it was not given anywhere. */
  readonly given: (name: string) => Given | null;
  /** It may have been given in a text that could not be read: do not call it missing. */
  readonly unread: (name: string) => boolean;
  readonly workspaceFile: (path: string) => WorkspaceText;
  readonly isOfJob: (path: string) => boolean;
  readonly findConversions: FindConversions;
  /** The release is run by an external controller. */
  readonly follows?: boolean;
}

/** The scalar of an input whose shape is right; null when it is not given or already reported. */
export const scalarOf = (reading: Reading, name: string): ScalarTree | null => {
  const tree = reading.given(name)?.tree;
  return tree?.kind === 'scalar' && !reading.broken(tree.place.path) ? tree : null;
};

export const textOf = (reading: Reading, name: string): string | null => {
  const text = scalarOf(reading, name)?.text.trim() ?? '';
  return text === '' ? null : text;
};

/** The tree of an input when it is given and its shape is right; null when it is not given or already reported. */
export const soundOf = (reading: Reading, name: string): Tree | null => {
  const tree = reading.given(name)?.tree ?? null;
  return tree === null || reading.broken(tree.place.path) ? null : tree;
};

export const durationOf = (
  reading: Reading,
  name: string,
  fallback: Ms,
  shortest: Ms,
  longest: Ms = LONGEST_DURATION,
): Ms => {
  const tree = scalarOf(reading, name);
  if (tree === null) return fallback;
  const duration = parseDuration(tree.text.trim(), shortest, longest);
  if (!duration.ok) reading.report(tree.place, duration.problem, 'invalid-duration');
  return duration.ok ? duration.value : fallback;
};

/** Other tools' names for these values. */
const OTHER_WORDS: Readonly<Record<string, string>> = {
  'dry-run': 'plan',
  validate: 'plan',
  check: 'plan',
  preview: 'plan',
  deploy: 'run',
  release: 'run',
  start: 'run',
  cancel: 'abort',
  stop: 'abort',
  reject: 'abort',
  approve: 'resume',
  continue: 'resume',
  undo: 'rollback',
};

const intended = (text: string, choices: readonly string[]): string => {
  const word = OTHER_WORDS[text.toLowerCase()] ?? '';
  return choices.includes(word) ? `. Did you mean \`${word}\`?` : suggestion(text, choices);
};

/** A value of a closed list, as text. */
export const choiceOf = <const Choice extends string, const Fallback extends string | null>(
  reading: Reading,
  name: string,
  choices: readonly Choice[],
  fallback: Fallback,
): Choice | Fallback => {
  const tree = scalarOf(reading, name);
  if (tree === null) return fallback;
  const text = tree.text.trim();
  const found = choices.find((choice) => choice === text);
  if (found === undefined)
    reading.report(tree.place, `Unknown value ${quote(text)}${intended(text, choices)}`, 'unknown-value');
  return found ?? fallback;
};

export const flagOf = (reading: Reading, name: string): boolean =>
  choiceOf(reading, name, ['true', 'false'], 'true') === 'true';

/** `deployment.apps/checkout`, as kubectl prints and takes it. */
const KINDS: Readonly<Record<string, RegExp>> = {
  deployment: /^(?:deployments?|deploy)(?:\.apps)?(?:\/|\s+)/i,
  'canary-deployment': /^(?:deployments?|deploy)(?:\.apps)?(?:\/|\s+)/i,
  service: /^(?:services?|svc)(?:\/|\s+)/i,
  namespace: /^(?:namespaces?|ns)\//i,
  'watchdog-service-account': /^(?:serviceaccounts?|sa)\//i,
};

/** The kind prefix of `deployment`, if it names another supported workload. null: a Deployment. */
export const releasedKind = (reading: Reading): OtherWorkload | null => {
  const [kind = '', ...rest] = (textOf(reading, 'deployment') ?? '').split('/');
  const other = rest.length === 1 ? otherWorkload(kind) : null;
  return other?.workload === undefined ? null : other;
};

/** Accepts `rollout/checkout` where a Rollout is allowed. */
export const isRolloutNamed = (reading: Reading): boolean =>
  reading.follows === true && /^(?:ro|rollouts?(?:\.argoproj\.io)?)\//i.test(textOf(reading, 'deployment') ?? '');

/** Of a name that has another kind before it: why that one is not released. null: it has none that is known. */
const otherKind = (name: string, text: string): string | null => {
  const [kind = '', ...rest] = text.split('/');
  const other = name.endsWith('deployment') && rest.length === 1 ? otherWorkload(kind) : null;
  return other === null ? null : `${onlyDeployments(quote(text), other)}. ${other.advice}`;
};

/** `web:80`, `web.shop.svc.cluster.local`, `http://web`: its name for those who call it. */
const ADDRESS = /^(?:https?:\/\/)?([a-z0-9-]+)(?:\.([a-z0-9-]+)(?:\.svc(?:\.[a-z0-9.-]+)?)?)?(?::\w+)?\/?$/;

/** Reduces a DNS name to the Service name, unless it may be in another namespace. */
const serviceIn = (text: string, reading: Reading): string => {
  const namespace = textOf(reading, 'namespace');
  const [, name = text, its = namespace] = ADDRESS.exec(text) ?? [];
  if (namespace === null && its !== null)
    reading.warn(
      'service-read-from-address',
      `\`service\` is read as ${quote(name)} in the Deployment's namespace. If that should be ${quote(its)}, set \`namespace\``,
    );
  return its === namespace || namespace === null ? name : text;
};

/** A file is not what runs. */
const FILE = /(?:^|[\w-])\.(?:ya?ml|json)$/i;

/** The name of an object, also with its own kind before it. */
export const nameOf = (reading: Reading, name: string, form: NameForm): string | null => {
  const tree = soundOf(reading, name);
  if (tree?.kind !== 'scalar') return null;
  const isOther = name === 'deployment' && (releasedKind(reading) !== null || isRolloutNamed(reading));
  const bare = tree.text.trim().replace(isOther ? /^[^/]*\// : (KINDS[name] ?? ''), '');
  const text = name === 'service' ? serviceIn(bare, reading) : bare;
  if (name === 'deployment' && FILE.test(text)) {
    const hint = `${quote(text)} looks like a file name. Pass the file as \`manifest\`, and the Deployment's name as \`deployment\``;
    if (nameProblem(text, form) === null) reading.warn('deployment-looks-like-file', hint);
    else {
      reading.report(tree.place, hint, 'invalid-name');
      return null;
    }
  }
  const other = otherKind(name, text);
  if (other !== null) {
    reading.report(tree.place, other, 'unsupported-workload-kind');
    return null;
  }
  const names = text.split(/[\s,]+/).filter((one) => one !== '');
  if (name === 'deployment' && names.length > 1 && names.every((one) => nameProblem(one, form) === null)) {
    reading.report(
      tree.place,
      `${quote(text)} lists several Deployments, but a step releases only one. Use one job per Deployment, for example with a matrix`,
      'invalid-name',
    );
    return null;
  }
  return readName({ ...tree, text: withLowerCase(text, form) }, form, under('invalid-name', reading).report);
};

/**
 * `github.event.repository.name` may have capitals, which no object of Kubernetes has. What looks random may be a secret in
 * the wrong input, whose mask would not cover its small letters.
 */
const withLowerCase = (text: string, form: NameForm): string => {
  const lower = text.toLowerCase();
  const isLikely = nameProblem(text, form) !== null && nameProblem(lower, form) === null;
  return isLikely && randomIn(text).length === 0 ? lower : text;
};

/** Reports a missing input, unless it may be in a file that could not be read. */
export const requireInput = (reading: Reading, name: string, hint = ''): void => {
  if (reading.given(name) === null && !reading.unread(name))
    reading.report(
      atInput(name),
      `\`${name}\` is missing. Set it in the workflow or the config file${hint}`,
      'missing-input',
    );
};
