import type { Issue } from '../rollout/model/outcome.ts';
import type { ControlSpec, Spec } from '../rollout/model/spec.ts';
import { controlSpec, isEverywhere } from './control-spec.ts';
import { type ConfigFile, readFile } from './file.ts';
import { isReplaced } from './fleet/environments.ts';
import { otherEnvironments } from './fleet/other-environments.ts';
import { LIST_AS_TEXT } from './hints/image.ts';
import { inputInstead } from './hints/input-aliases.ts';
import { ALL_COMMANDS, type CommandWord, isControl, isUrgent } from './inputs/commands.ts';
import { shapeIssues } from './inputs/config-file-shape.ts';
import { INPUTS, inputNamed } from './inputs/inputs.ts';
import { readParts } from './parts.ts';
import type { Catalogue } from './release/routes.ts';
import { releaseSpec } from './release-spec.ts';
import { concernsPage, concernsTarget } from './required.ts';
import { withoutCredentials } from './secrets/without-credentials.ts';
import { readSettings, type Settings } from './settings.ts';
import { parseYaml } from './text/document.ts';
import { choiceOf, type Given, type Reading } from './text/fields.ts';
import type { WorkspaceText } from './text/path.ts';
import { renderIssue } from './text/render.ts';
import { inputTree, type MapTree, type Place, type Tree } from './text/tree.ts';
import { quote, suggestion } from './text/words.ts';
import { asList, asMeant, typedInput } from './typed-inputs.ts';

/** What the user wrote, as texts. */
export interface ConfigText {
  /** Only those that were given, by their kebab-case name. An empty text counts as not given. */
  readonly inputs: Readonly<Record<string, string>>;
  /** Keys of the step's `with:` that action.yml does not have. */
  readonly unknownInputs: readonly string[];
  /** null when there is none. */
  readonly file: ConfigFile | null;
  /** A file of the other usual name, which is not read. */
  readonly spareFile?: string;
  /** Why a file that should be there could not be had: `file` is null then. */
  readonly fileIssue?: Issue | null;
  /** Reads a file that an input names; absent: there are none. */
  readonly workspaceFile?: (path: string) => WorkspaceText;
  /** Whether a path leads to the temporary folder of the job, where other steps leave what they make; absent: none does. */
  readonly isOfJob?: (path: string) => boolean;
  /** It is read for a release that an engine carries out. */
  readonly follows?: boolean;
  /** It is read for the job of another environment, which may have more inputs. */
  readonly isPartial?: true;
}

/** The settings are there in every case, with defaults for what is wrong: a rejection is reported too. */
export type ConfigRead = (
  | { readonly spec: Spec }
  | { readonly control: ControlSpec }
  | { readonly issues: readonly Issue[] }
) & { readonly settings: Settings; readonly warnings: readonly string[] };

/** YAML inside an input has positions of its own. */
const YAML_INPUTS = ['metrics', 'steps', 'checks'];

/**
 * Inputs and config file to what is asked for, or every mistake in them at once, in the order of file, line and column.
 * What an urgent command does not need is only warned of. Never throws.
 */
export const readSpec = (text: ConfigText, catalogue: Catalogue): ConfigRead =>
  withoutCredentials(withOthers(readAll(text, catalogue), text, catalogue), text);

const issuesIn = (read: ConfigRead): readonly Issue[] => ('issues' in read ? read.issues : []);

const withOthers = (read: ConfigRead, text: ConfigText, catalogue: Catalogue): ConfigRead => {
  const command = 'spec' in read ? read.spec.command : 'control' in read ? read.control.command : 'run';
  const others = otherEnvironments(text, { command, known: issuesIn(read) }, (inputs) =>
    issuesIn(
      readAll(
        { inputs, unknownInputs: [], file: text.file, follows: text.follows ?? false, isPartial: true },
        catalogue,
      ),
    ),
  );
  const warnings = [...read.warnings, ...others.warnings];
  if (others.issues.length === 0) return { ...read, warnings };
  return { issues: inOrder([...issuesIn(read), ...others.issues]), settings: read.settings, warnings };
};

const readAll = (text: ConfigText, catalogue: Catalogue): ConfigRead => {
  const issues: Issue[] = [];
  const warnings: string[] = [];
  const texts = readTexts(text, issues, (message) => warnings.push(message));
  if (text.spareFile !== undefined)
    texts.warn(`\`${text.spareFile}\` is not read, because there is \`${text.file?.path}\` too; remove one of them`);
  const word = choiceOf(texts, 'command', ALL_COMMANDS, texts.given('command') === null ? 'run' : null);
  // `migrate` needs what `status` does: where to look.
  const command = word === 'migrate' ? 'status' : word;
  const reading: Reading =
    command === 'rollback'
      ? { ...texts, doubt: (place, message) => texts.warn(renderIssue({ ...place, message })) }
      : texts;
  const isRelease = command !== null && !isControl(command);
  // What is worth a warning for a release says nothing to a command on one that is under way.
  const parts = readParts(
    isRelease ? reading : { ...reading, warn: () => undefined, doubt: () => undefined },
    catalogue,
  );
  const settings = readSettings(reading);
  if (isRelease) {
    const spec = releaseSpec(reading, parts, command);
    return spec === null || issues.length > 0
      ? { issues: inOrder(issues), settings, warnings }
      : { spec, settings, warnings };
  }
  // Of a command that nobody knows, `status` asks for the least: what is wrong in its form is reported at once.
  const control = controlSpec(reading, parts, command ?? 'status');
  const { fatal, harmless } = sorted(inOrder(issues), text, reading, command);
  if (control === null || command === null || fatal.length > 0)
    return { issues: fatal.length > 0 ? fatal : harmless, settings, warnings };
  const ignored = harmless.map((issue) => `${renderIssue(issue)} (\`${word}\` does without it)`);
  return { control, settings, warnings: [...warnings, ...ignored] };
};

const sorted = (issues: readonly Issue[], text: ConfigText, reading: Reading, command: CommandWord | null) => {
  if (command === null || !isControl(command) || !isUrgent(command)) return { fatal: issues, harmless: [] };
  const inputs = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const reach = isEverywhere(reading, command) ? 'everywhere' : command === 'status' ? 'all' : 'one';
  const isFatal = (issue: Issue): boolean =>
    (command === 'status' && concernsPage(issue, inputs)) ||
    concernsTarget(issue, { inputs, file: text.file?.path ?? null }, reach);
  return { fatal: issues.filter(isFatal), harmless: issues.filter((issue) => !isFatal(issue)) };
};

/** Both texts as trees, with what is wrong in their form reported. */
const readTexts = (text: ConfigText, issues: Issue[], warn: Reading['warn']): Reading => {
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
    for (const issue of wrong) broken.add(issue.path);
  }
  const report: Reading['report'] = (place, message) => {
    issues.push({ ...place, message });
  };
  return {
    given: (name) => values.get(name) ?? null,
    unread: (name) =>
      text.isPartial === true ||
      fileIssue !== null ||
      (file !== null && file.tree === null) ||
      inputs.get(name) === null,
    report,
    doubt: report,
    warn,
    workspaceFile: text.workspaceFile ?? (() => ({ kind: 'missing' })),
    isOfJob: text.isOfJob ?? (() => false),
    follows: text.follows === true,
    broken: (path) => broken.has(path),
  };
};

const isSamePlace = (one: Issue, other: Issue): boolean =>
  one.path === other.path && one.line === other.line && one.column === other.column && one.file === other.file;

const inputNameIssues = (text: ConfigText): readonly Issue[] => {
  const place = (file: string): Place => ({ file, line: null, column: null, path: '' });
  const given = Object.keys(text.inputs).filter((name) => !isBlank(text.inputs[name]));
  const names = INPUTS.map((one) => one.name);
  const unknown = [...text.unknownInputs, ...given.filter((name) => inputNamed(name) === null)];
  return unknown.map((name) => ({
    ...place(name),
    message: `unknown input ${quote(name)}${inputInstead(name) ?? suggestion(name, names)}`,
  }));
};

const isBlank = (text: string | undefined): boolean => text === undefined || text.trim() === '';

const inputTrees = (inputs: ConfigText['inputs'], issues: Issue[]): ReadonlyMap<string, Tree | null> => {
  const trees = new Map<string, Tree | null>();
  for (const [name, text] of Object.entries(inputs)) {
    const definition = inputNamed(name);
    if (definition === null || isBlank(text)) continue;
    // An image may have other text round it, and has words of its own for this.
    if (name !== 'image' && LIST_AS_TEXT.test(text.trim())) {
      const message = `${quote(text)} is what GitHub makes of a list or an object; write \`toJSON(…)\` round it in the expression`;
      issues.push({ ...inputTree(name, text).place, message });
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
    if (!beaten) values.set(entry.key, { tree: asList(entry.key, asMeant(entry.key, entry.value)), source: 'file' });
  }
  for (const [name, tree] of inputs) if (tree !== null) values.set(name, { tree, source: 'input' });
  return values;
};

const inOrder = (issues: readonly Issue[]): readonly Issue[] =>
  [...issues].sort(
    (one, other) =>
      (one.file < other.file ? -1 : one.file > other.file ? 1 : 0) ||
      (one.line ?? 0) - (other.line ?? 0) ||
      (one.column ?? 0) - (other.column ?? 0),
  );
