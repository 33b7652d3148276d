import { type ConfigFinding, findingAt } from '../findings/position.ts';
import { ENVIRONMENTS, type Environment, environmentsIn, isSameName, overlaid } from './fleet/environments.ts';
import { isSameService, SERVICES, type Service, servicesIn, unchosen } from './fleet/services.ts';
import { namesIn } from './fleet/settings.ts';
import { inputInstead } from './hints/input-aliases.ts';
import { FILE_KEY_NAMES } from './inputs/config-file-shape.ts';
import { INPUTS, inputNamed } from './inputs/inputs.ts';
import { holdsCredentials } from './providers/prometheus-address.ts';
import { unquoted } from './text/quotes.ts';
import { type Entry, inputTree, type MapTree, type Parsed, type Place, parseYaml } from './text/tree.ts';
import { listed, nearest, quote, suggestion } from './text/words.ts';

export interface ConfigFile {
  /** Relative to the workspace, as annotations need it. */
  readonly path: string;
  readonly text: string;
  /** The text as YAML, where it is read once for each service and environment. */
  readonly parsed?: Parsed;
}

export interface FileRead {
  /** null when the file cannot be read as YAML, lacks the environment, or no service is selected. */
  readonly tree: MapTree | null;
  readonly issues: readonly ConfigFinding[];
  readonly environments?: readonly Environment[];
  readonly services?: readonly Service[];
  /** The one that `deployment` selects. */
  readonly service?: Service | undefined;
}

type Inputs = Readonly<Record<string, string>>;

const CREDENTIAL = /token|password|passwd|secret|credential|authorization|bearer|api-?key|private-?key|headers?$/i;
const INPUT_NAMES = INPUTS.map((one) => one.name);

/** The config file as a map of the keys that it may hold, for the environment and service of the inputs; every other key is a mistake. */
export const readFile = (file: ConfigFile, inputs: Inputs = {}): FileRead => {
  const { tree, issues } = file.parsed ?? parseYaml(file.path, file.text, '');
  const start: Place = { file: file.path, line: 1, column: 1, path: '' };
  const empty: MapTree = { kind: 'map', entries: [], place: start };
  if (tree === null) return { tree: issues.length > 0 ? null : empty, issues };
  if (tree.kind !== 'map') {
    const blank = tree.kind === 'scalar' && tree.text.trim() === '';
    if (blank) return { tree: empty, issues };
    const message = 'The config file must be a map of input names to values, such as `deployment: checkout`';
    return { tree: null, issues: [...issues, findingAt('invalid-config-file', tree.place, message)] };
  }
  const other = otherFile(tree);
  if (other !== null) return { tree: null, issues: [...issues, findingAt('invalid-config-file', tree.place, other)] };
  const read = readKeys(tree, file.text, inputs);
  return { ...read, issues: [...issues, ...read.issues] };
};

/** '': none. */
export const requestedEnvironment = (inputs: Inputs): string => unquoted(inputs['environment'] ?? '').trim();

const requestedDeployment = (inputs: Inputs, defaults: readonly Entry[]): string => {
  const inFile = defaults.find(({ key }) => key === 'deployment')?.value;
  return inputs['deployment']?.trim() || (inFile?.kind === 'scalar' ? inFile.text.trim() : '');
};

const isRelease = (inputs: Inputs): boolean => /^(?:run|plan|)$/i.test(unquoted(inputs['command'] ?? '').trim());

/** Each layer overrides the one before: the top level, its environment, the service, and the service's environment. */
const readKeys = (tree: MapTree, text: string, inputs: Inputs): FileRead => {
  const environment = requestedEnvironment(inputs);
  const { all, chosen, issues } = environmentsIn(tree, environment);
  const services = servicesIn(
    tree,
    all.map(({ name }) => name),
  );
  const base = tree.entries.filter(({ key }) => key !== ENVIRONMENTS && key !== SERVICES);
  const defaults = overlaid(base, chosen ?? [], text);
  const deployment = requestedDeployment(inputs, defaults);
  const service = services.all.find(({ name }) => isSameService(name, deployment));
  const own = [service, service?.environments.find(({ name }) => isSameName(name, environment))].map(
    (layer) => layer?.entries ?? [],
  );
  const open = openKeys(inputs['config-keys']);
  const written = [...base, ...(chosen ?? []), ...own.flat()];
  const missing = unchosen(services, deployment, isRelease(inputs));
  const entries = own.reduce((below, layer) => overlaid(below, layer, text), defaults);
  const isUnknown = chosen === null || (deployment === '' && missing.length > 0);
  return {
    tree: isUnknown ? null : { ...tree, entries: entries.filter(({ key }) => open.keys.includes(key)) },
    issues: [
      issues,
      services.issues,
      missing,
      open.issues,
      keyIssues(written, open.keys),
      credentialIssues(written),
    ].flat(),
    environments: all,
    services: services.all,
    service,
  };
};

const keyIssues = (written: readonly Entry[], open: readonly string[]): readonly ConfigFinding[] =>
  written.flatMap((entry) => {
    const invalid = placeProblem(entry) ?? keyProblem(entry);
    const message = invalid ?? fixedProblem(entry, open);
    return message === null
      ? []
      : [findingAt(invalid === null ? 'config-key-fixed' : 'invalid-config-key', entry.place, message)];
  });

const placeProblem = ({ key, value }: Entry): string | null => {
  if (key === ENVIRONMENTS)
    return '`environments` cannot be nested. Use `<<: *anchor` to share keys between environments';
  if (key === SERVICES)
    return '`services` must be a top-level key. For one service in one environment, use `services.NAME.environments`';
  if (value.kind !== 'map') return null;
  const isEnvironments = /^envs?$/.test(key) || nearest(key, [ENVIRONMENTS]) !== null;
  const isServices = /^(?:apps|deployments)$/.test(key) || nearest(key, [SERVICES]) !== null;
  if (!isEnvironments && !isServices) return null;
  const problem = inputNamed(key)?.inConfigFile ? `${quote(key)} cannot be a map` : `Unknown key ${quote(key)}`;
  return `${problem}. Did you mean \`${isEnvironments ? ENVIRONMENTS : SERVICES}\`?`;
};

const fixedProblem = ({ key }: Entry, open: readonly string[]): string | null =>
  open.includes(key)
    ? null
    : `\`${key}\` cannot be set here. The workflow's \`config-keys\` allows ${listed(open) || 'nothing'} in this file. Remove the key`;

/** Detects another kind of file, to report one error instead of one per key. */
const otherFile = ({ entries }: MapTree): string | null => {
  const keys = entries.map(({ key }) => key);
  if (keys.includes('apiVersion') && keys.includes('kind'))
    return 'This is a Kubernetes manifest. The config file takes input names as keys, such as `deployment: checkout`. Pass a Deployment as `manifest`';
  if (keys.includes('jobs') && keys.includes('on'))
    return 'This is a workflow, which belongs in `.github/workflows/`. The config file takes input names as keys, such as `deployment: checkout`';
  return keys.length === 1 && ['with', 'inputs'].includes(keys[0] ?? '')
    ? `Inputs must be top-level keys in the config file. Remove \`${keys[0]}:\` and unindent its contents`
    : null;
};

/** Reported even if an input overrides the key, because the value is committed. */
const credentialIssues = (entries: readonly Entry[]): readonly ConfigFinding[] =>
  entries.flatMap(({ key, value }) => {
    if (key !== 'prometheus' || value.kind !== 'scalar' || !holdsCredentials(value.text)) return [];
    const message =
      'URLs in the config file must not contain credentials. Pass the URL or `prometheus-headers` as an input, from a secret';
    return [findingAt('credentials-in-config-file', value.place, message)];
  });

const keyProblem = (entry: Entry): string | null => {
  const definition = inputNamed(entry.key);
  if (definition === null) {
    if (CREDENTIAL.test(entry.key))
      return `${quote(entry.key)} is not allowed in the config file. Pass credentials as inputs, from secrets`;
    return `Unknown key ${quote(entry.key)}${inputInstead(entry.key) ?? suggestion(entry.key, suggestible(entry.key))}`;
  }
  if (!definition.inConfigFile) {
    const why = definition.secret ? '. Pass credentials as inputs, from secrets' : '. Set it in the workflow';
    return `\`${entry.key}\` is not allowed in the config file${why}`;
  }
  return null;
};

/** A typo of a forbidden key should name that key too, so that its own message follows. */
const suggestible = (key: string): readonly string[] =>
  INPUT_NAMES.some((name) => name.toLowerCase() === key.toLowerCase().replaceAll('_', '-'))
    ? INPUT_NAMES
    : FILE_KEY_NAMES;

/**
 * The keys that `config-keys` allows. It is an allowlist, so that inputs added later cannot bypass a platform's rules.
 */
const openKeys = (text = ''): { readonly keys: readonly string[]; readonly issues: readonly ConfigFinding[] } => {
  if (['', 'all'].includes(text.trim())) return { keys: FILE_KEY_NAMES, issues: [] };
  const tree = inputTree('config-keys', text);
  const names = namesIn(tree).filter((name) => !['none', ENVIRONMENTS, SERVICES].includes(name));
  const issues = names
    .filter((name) => !FILE_KEY_NAMES.includes(name))
    .map((name) =>
      findingAt(
        'invalid-config-key',
        tree.place,
        `Unknown config file key ${quote(name)}${suggestion(name, FILE_KEY_NAMES)}`,
      ),
    );
  return { keys: names.filter((name) => FILE_KEY_NAMES.includes(name)), issues };
};
