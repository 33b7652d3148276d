// `services` in the config file: overrides for each Deployment of a monorepo.
import { atInput, type ConfigFinding, findingAt } from '../../findings/position.ts';
import { nameProblem } from '../text/names.ts';
import { unquoted } from '../text/quotes.ts';
import { type Entry, entryOf, type MapTree, type Place, type Tree } from '../text/tree.ts';
import { listed, quote, suggestion } from '../text/words.ts';
import { ENVIRONMENTS, type Environment, environmentsIn, isEmpty, isSameName, overridesOf } from './environments.ts';

export const SERVICES = 'services';

/** As many as a matrix can have jobs. */
export const MOST_SERVICES = 256;

export interface Service {
  readonly name: string;
  /** Without `environments`, and with the paths that they would have at the top of the file. */
  readonly entries: readonly Entry[];
  readonly environments: readonly Environment[];
}

export interface Services {
  readonly all: readonly Service[];
  /** null: the file has no `services`. */
  readonly place: Place | null;
  readonly issues: readonly ConfigFinding[];
}

const invalid = (place: Place, message: string): ConfigFinding => findingAt('invalid-service', place, message);

/** Without a kind, as in `deployment/cart` or `ksvc/cart`. */
const bareName = (name: string): string =>
  unquoted(name)
    .trim()
    .replace(/^[^/]*\//, '');

export const isSameService = (one: string, other: string): boolean => bareName(one) === bareName(other);

/** The top level declares the environments, so that a typo in a service cannot silently drop its overrides. */
const undeclaredIn = (own: MapTree, declared: readonly string[]): readonly ConfigFinding[] => {
  const tree = entryOf(own, ENVIRONMENTS)?.value;
  return (tree?.kind === 'map' ? tree.entries : [])
    .filter(({ key }) => !declared.some((name) => isSameName(name, key)))
    .map(({ key, place }) => {
      const advice = declared.length === 0 ? `. Add ${quote(`${key}: {}`)} there` : suggestion(key, declared);
      const message = `Environment ${quote(key)} is not in the top-level \`${ENVIRONMENTS}\`${advice}`;
      return findingAt('invalid-environment', place, message);
    });
};

const formProblem = ({ key, value }: Entry, earlier: readonly Entry[]): string | null => {
  const wrong = nameProblem(bareName(key), 'subdomain');
  if (wrong !== null) return `Each key of \`${SERVICES}\` is the name of a Deployment. ${wrong}`;
  if (earlier.some((other) => isSameService(other.key, key)))
    return `Service ${quote(key)} is defined twice. Remove one`;
  return value.kind === 'map' || isEmpty(value)
    ? null
    : `Service ${quote(key)} must be a map of overrides, or \`{}\`. Indent the keys under its name`;
};

const isName = ({ key }: Entry): boolean => key === 'deployment';
const withoutName = (entries: readonly Entry[]): readonly Entry[] => entries.filter((one) => !isName(one));

const readService = (
  entry: Entry,
  earlier: readonly Entry[],
  declared: readonly string[],
): { readonly service: Service; readonly issues: readonly ConfigFinding[] } => {
  const { name, entries } = overridesOf(entry);
  const own: MapTree = { kind: 'map', entries, place: entry.place };
  const environments = environmentsIn(own, '');
  const wrong = formProblem(entry, earlier);
  const renames = [entries, ...environments.all.map((one) => one.entries)].flat().filter(isName);
  const issues = [
    ...(wrong === null ? [] : [invalid(entry.place, wrong)]),
    ...renames.map(({ place }) =>
      invalid({ ...place, path: SERVICES }, `The key ${quote(name)} names the Deployment. Remove \`deployment\``),
    ),
    ...environments.issues,
    ...undeclaredIn(own, declared),
  ];
  const service = {
    name,
    entries: withoutName(entries).filter(({ key }) => key !== ENVIRONMENTS),
    environments: environments.all.map((one) => ({ ...one, entries: withoutName(one.entries) })),
  };
  return { service, issues };
};

const listProblem = (tree: Tree): string | null => {
  if (tree.kind !== 'map' || tree.entries.length === 0)
    return 'Expected a map of services by Deployment name, such as `cart: { interval: 5m }`';
  return tree.entries.length > MOST_SERVICES
    ? `Too many services (${tree.entries.length}). The maximum is ${MOST_SERVICES}`
    : null;
};

/** `declared`: the names of the top-level environments. */
export const servicesIn = (file: MapTree, declared: readonly string[]): Services => {
  const entry = entryOf(file, SERVICES);
  if (entry === null) return { all: [], place: null, issues: [] };
  const { value: tree, place } = entry;
  const wrong = listProblem(tree);
  if (wrong !== null || tree.kind !== 'map') return { all: [], place, issues: [invalid(tree.place, wrong ?? '')] };
  const read = tree.entries.map((one, index) => readService(one, tree.entries.slice(0, index), declared));
  return { all: read.map(({ service }) => service), place, issues: read.flatMap(({ issues }) => issues) };
};

/**
 * Why no service applies. An unlisted Deployment is reported at the file and not at the input, so that `abort` still
 * works on a service that was just removed from the file.
 */
export const unchosen = (
  { all, place }: Services,
  deployment: string,
  isRelease: boolean,
): readonly ConfigFinding[] => {
  const names = all.map(({ name }) => name);
  if (place === null || all.length === 0 || names.some((name) => isSameService(name, deployment))) return [];
  if (deployment !== '') {
    const message = `\`${SERVICES}\` has no entry for Deployment ${quote(bareName(deployment))}${suggestion(bareName(deployment), names)}`;
    return [invalid(place, message)];
  }
  const some = `${listed(names.slice(0, 5))}${names.length > 5 ? ` and ${names.length - 5} more` : ''}`;
  const message = `\`deployment\` is missing. Set it to one of the \`${SERVICES}\` in \`${place.file}\`: ${some}`;
  return isRelease ? [findingAt('missing-input', atInput('deployment'), message)] : [];
};
