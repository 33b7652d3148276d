import { withoutAcknowledged } from '../findings/allow.ts';
import { type Finding, finding } from '../findings/finding.ts';
import { asWarning, atInput, type ConfigFinding, findingAt } from '../findings/position.ts';
import type { FindConversions } from '../kube/manifests/read.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { concernsPage, concernsTarget, controlSpec, isEverywhere } from './control-spec.ts';
import { type ConfigFile, readFile } from './file.ts';
import { isReplaced } from './fleet/environments.ts';
import { otherEnvironments } from './fleet/other-environments.ts';
import { LIST_AS_TEXT } from './hints/image.ts';
import { inputInstead } from './hints/input-aliases.ts';
import { ALL_COMMANDS, type CommandWord, isControl, isUrgent } from './inputs/commands.ts';
import { shapeIssues } from './inputs/config-file-shape.ts';
import { INPUTS, inputNamed } from './inputs/inputs.ts';
import { type Parts, readParts } from './parts.ts';
import type { Catalogue } from './release/routes.ts';
import { onlyStep, skipsAnalysis, withoutAnalysis } from './release/skip-analysis.ts';
import { releaseSpec } from './release-spec.ts';
import { withoutCredentials } from './secrets/without-credentials.ts';
import { readSettings, type Settings } from './settings.ts';
import { choiceOf, type Given, type Reading } from './text/fields.ts';
import type { WorkspaceText } from './text/path.ts';
import { inputTree, type MapTree, parseYaml, type Tree } from './text/tree.ts';
import { quote, suggestion } from './text/words.ts';
import { asList, normalisedChoice, typedInput, YAML_INPUTS } from './typed-inputs.ts';

/** What the user wrote, as texts. */
export interface ConfigText {
  /** The inputs that are set, by kebab-case name. An empty string counts as unset. */
  readonly inputs: Readonly<Record<string, string>>;
  /** Keys of the step's `with:` that action.yml does not have. */
  readonly unknownInputs: readonly string[];
  /** null when there is none. */
  readonly file: ConfigFile | null;
  /** A file of the other usual name, which is not read. */
  readonly spareFile?: string;
  /** Why a file that should be there could not be had: `file` is null then. */
  readonly fileIssue?: ConfigFinding | null;
  /** Reads a file that an input names; absent: there are none. */
  readonly workspaceFile?: (path: string) => WorkspaceText;
  /** Whether a path leads to the temporary folder of the job, where other steps leave what they make; absent: none does. */
  readonly isOfJob?: (path: string) => boolean;
  readonly findConversions?: FindConversions | undefined;
  /** The release is run by an external controller. */
  readonly follows?: boolean;
  /** It is read for the job of another environment or service, which may have more inputs. */
  readonly isPartial?: true;
}

/** Settings are always returned, with defaults for invalid values, because a rejection is reported too. */
export type ConfigRead = (
  | { readonly spec: Spec }
  | { readonly control: ControlSpec }
  | { readonly issues: readonly ConfigFinding[] }
) & { readonly settings: Settings; readonly warnings: readonly Finding[]; readonly allow: readonly string[] };

/**
 * Parses inputs and config file into a spec, or returns every error, sorted by file, line and column. Errors in inputs
 * that an urgent command does not use become warnings. Never throws.
 */
export const readSpec = (text: ConfigText, catalogue: Catalogue): ConfigRead => {
  const read = withoutCredentials(withOthers(readAll(text, catalogue), text, catalogue), text);
  return { ...read, warnings: withoutAcknowledged(read.warnings, read.allow) };
};

const issuesIn = (read: ConfigRead): readonly ConfigFinding[] => ('issues' in read ? read.issues : []);

const withOthers = (read: ConfigRead, text: ConfigText, catalogue: Catalogue): ConfigRead => {
  const command = 'spec' in read ? read.spec.command : 'control' in read ? read.control.command : 'run';
  const others = otherEnvironments(text, { command, known: issuesIn(read) }, (inputs, file) =>
    issuesIn(readAll({ inputs, unknownInputs: [], file, follows: text.follows ?? false, isPartial: true }, catalogue)),
  );
  const warnings = [...read.warnings, ...others.warnings];
  if (others.issues.length === 0) return { ...read, warnings };
  return {
    issues: inOrder([...issuesIn(read), ...others.issues]),
    settings: read.settings,
    allow: read.allow,
    warnings,
  };
};

const readAll = (text: ConfigText, catalogue: Catalogue): ConfigRead => {
  const issues: ConfigFinding[] = [];
  const warnings: Finding[] = [];
  const texts = readTexts(text, issues, (rule, message) => warnings.push(asWarning(finding(rule, '', message))));
  if (text.spareFile !== undefined)
    texts.warn(
      'config-file-shadowed',
      `\`${text.spareFile}\` is ignored, because \`${text.file?.path}\` also exists. Remove one of them`,
    );
  const word = choiceOf(texts, 'command', ALL_COMMANDS, texts.given('command') === null ? 'run' : null);
  // `migrate` needs what `status` does: where to look.
  const command = word === 'migrate' ? 'status' : word;
  const isRelease = command !== null && !isControl(command);
  const isFast = skipsAnalysis(texts) && isRelease;
  const all: Reading =
    command === 'rollback'
      ? { ...texts, reportBlind: (...found) => warnings.push(asWarning(findingAt(...found))) }
      : texts;
  const reading = isFast ? withoutAnalysis(all) : all;
  if (isFast && command !== 'rollback')
    texts.warn(
      'analysis-skipped',
      '`skip-analysis` is set, so the new version gets all traffic without canary analysis',
    );
  // Warnings about a new release are irrelevant to a command on an open rollout.
  const parts = readParts(
    isRelease ? reading : { ...reading, warn: () => undefined, reportBlind: () => undefined },
    catalogue,
  );
  const common = { settings: readSettings(reading), allow: parts.surroundings.allow, warnings };
  if (isRelease) {
    const spec = releaseSpec(reading, isFast ? inOneStep(parts) : parts, command);
    return spec === null || issues.length > 0 ? { issues: inOrder(issues), ...common } : { spec, ...common };
  }
  // Treat an unknown command as `status`, which requires the least, so that other format errors are reported too.
  const control = controlSpec(reading, parts, command ?? 'status');
  const { fatal, harmless } = sorted(inOrder(issues), text, reading, command);
  if (control === null || command === null || fatal.length > 0)
    return { issues: fatal.length > 0 ? fatal : harmless, ...common };
  const ignored = harmless.map((issue) =>
    asWarning({ ...issue, message: `${issue.message} (ignored by \`${word}\`)` }),
  );
  return { control, ...common, warnings: [...warnings, ...ignored] };
};

const inOneStep = (parts: Parts): Parts => ({
  ...parts,
  skipsAnalysis: true,
  steps: [onlyStep(parts.splitBy === 'replicas' || parts.surroundings.promoteAt === 'last-step')],
});

const sorted = (issues: readonly ConfigFinding[], text: ConfigText, reading: Reading, command: CommandWord | null) => {
  if (command === null || !isControl(command) || !isUrgent(command)) return { fatal: issues, harmless: [] };
  const inputs = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const reach = isEverywhere(reading, command) ? 'everywhere' : command === 'status' ? 'all' : 'one';
  const isFatal = ({ at }: ConfigFinding): boolean =>
    (command === 'status' && concernsPage(at, inputs)) ||
    concernsTarget(at, { inputs, file: text.file?.path ?? null }, reach);
  return { fatal: issues.filter(isFatal), harmless: issues.filter((issue) => !isFatal(issue)) };
};

/** Parses inputs and config file into trees, and reports format errors. */
const readTexts = (text: ConfigText, issues: ConfigFinding[], warn: Reading['warn']): Reading => {
  const file = text.file === null ? null : readFile(text.file, text.inputs);
  const fileIssue = text.fileIssue ?? null;
  if (fileIssue !== null) issues.push(fileIssue);
  issues.push(...(file?.issues ?? []), ...inputNameIssues(text));
  const inputs = inputTrees(text.inputs, issues);
  const values = merge(inputs, file?.tree ?? null);
  const broken = new Set<string>();
  for (const [name, { tree, source }] of values) {
    const wrong = source === 'file' || YAML_INPUTS.includes(name) ? shapeIssues(name, tree) : [];
    issues.push(...wrong.filter((issue) => !issues.some((other) => isSamePlace(issue, other))));
    for (const issue of wrong) broken.add(issue.at.path);
  }
  return {
    given: (name) => values.get(name) ?? null,
    unread: (name) =>
      text.isPartial === true ||
      fileIssue !== null ||
      (file !== null && file.tree === null) ||
      inputs.get(name) === null,
    report: (place, message, rule = 'invalid-input') => issues.push(findingAt(rule, place, message)),
    reportBlind: (...found) => issues.push(findingAt(...found)),
    warn,
    workspaceFile: text.workspaceFile ?? (() => ({ kind: 'missing' })),
    isOfJob: text.isOfJob ?? (() => false),
    findConversions: text.findConversions ?? (() => undefined),
    follows: text.follows === true,
    broken: (path) => broken.has(path),
  };
};

const isSamePlace = (one: ConfigFinding, other: ConfigFinding): boolean =>
  one.where === other.where && one.at.path === other.at.path;

const inputNameIssues = (text: ConfigText): readonly ConfigFinding[] => {
  const given = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const names = INPUTS.map((one) => one.name);
  const unknown = [...text.unknownInputs, ...given.filter((name) => inputNamed(name) === null)];
  return unknown.map((name) =>
    findingAt(
      'unknown-input',
      atInput(name),
      `Unknown input ${quote(name)}${inputInstead(name) ?? suggestion(name, names)}`,
    ),
  );
};

const isBlank = (text: string | undefined): boolean => text === undefined || text.trim() === '';

const inputTrees = (inputs: ConfigText['inputs'], issues: ConfigFinding[]): ReadonlyMap<string, Tree | null> => {
  const trees = new Map<string, Tree | null>();
  for (const [name, text] of Object.entries(inputs)) {
    const definition = inputNamed(name);
    if (definition === null || isBlank(text)) continue;
    // An image may have other text round it, and has words of its own for this.
    if (name !== 'image' && LIST_AS_TEXT.test(text.trim())) {
      const message = `${quote(text)} is how GitHub renders an array or object. Wrap the expression in \`toJSON(…)\``;
      issues.push(findingAt('invalid-type', atInput(name), message));
      trees.set(name, null);
      continue;
    }
    if (!YAML_INPUTS.includes(name)) trees.set(name, typedInput(name, text));
    else {
      const parsed = parseYaml(name, text, name);
      issues.push(...parsed.issues);
      const bare = inputTree(name, '');
      const empty = { ...bare, value: null, place: { ...bare.place, path: name } };
      const tree = parsed.tree ?? (parsed.issues.length > 0 ? null : empty);
      trees.set(name, tree === null ? null : asList(name, tree));
    }
  }
  return trees;
};

/** An input wins over the file; `weights` as an input also over the `steps` of the file, and the other way round. */
const merge = (inputs: ReadonlyMap<string, Tree | null>, file: MapTree | null): ReadonlyMap<string, Given> => {
  const values = new Map<string, Given>();
  for (const entry of file?.entries ?? []) {
    const beaten = isReplaced(entry.key, [...inputs.keys()]);
    if (!beaten)
      values.set(entry.key, { tree: asList(entry.key, normalisedChoice(entry.key, entry.value)), source: 'file' });
  }
  for (const [name, tree] of inputs) if (tree !== null) values.set(name, { tree, source: 'input' });
  return values;
};

const inOrder = (issues: readonly ConfigFinding[]): readonly ConfigFinding[] =>
  [...issues].sort(
    ({ at: one }, { at: other }) =>
      (one.file < other.file ? -1 : one.file > other.file ? 1 : 0) ||
      (one.line ?? 0) - (other.line ?? 0) ||
      (one.column ?? 0) - (other.column ?? 0),
  );

/**
 * Some errors do not apply under an external controller (`until` at one of its weights, a Rollout). Defer them until
 * the cluster has been read.
 */
export const unlessFollowed = (own: Extract<ConfigRead, { issues: unknown }>, other: ConfigRead): ConfigRead => {
  if ('control' in other) return other.control.engine === 'none' ? own : other;
  if (!('spec' in other)) return own;
  const { followed, engine } = other.spec;
  if (followed === undefined || engine === 'none' || (followed.foreign.length > 0 && !followed.isKindNamed)) return own;
  return { ...other, spec: { ...other.spec, followed: { ...followed, otherwise: own.issues } } };
};
