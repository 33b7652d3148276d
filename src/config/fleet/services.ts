// Parses the config file's `services` key, which holds overrides for each Deployment of a monorepo.
import { atInput, type ConfigFinding, findingAt } from '../../findings/position.ts';
import { nameProblem } from '../text/names.ts';
import { unquoted } from '../text/quotes.ts';
import { type Entry, entryOf, type MapTree, type Place, type Tree } from '../text/tree.ts';
import { listed, quote, suggestion } from '../text/words.ts';
import { ENVIRONMENTS, type Environment, environmentsIn, isEmpty, isSameName, overridesOf } from './environments.ts';

export const SERVICES = 'services';

/** The limit on `services` equals the maximum number of jobs in a GitHub Actions matrix. */
export const MOST_SERVICES = 256;

export interface Service {
  readonly name: string;
  /**
   * The service's overrides except `environments`, with the key paths that they would have at the top level of the
   * config file.
   */
  readonly entries: readonly Entry[];
  readonly environments: readonly Environment[];
}

export interface Services {
  readonly all: readonly Service[];
  /** The position of the `services` key, or null if the config file does not have it. */
  readonly place: Place | null;
  readonly issues: readonly ConfigFinding[];
}

const buildInvalidServiceFinding = (place: Place, message: string): ConfigFinding =>
  findingAt('invalid-service', place, message);

/** Removes the kind prefix from a name such as `deployment/cart` or `ksvc/cart`. */
const stripKindPrefix = (name: string): string =>
  unquoted(name)
    .trim()
    .replace(/^[^/]*\//, '');

export const isSameService = (a: string, b: string): boolean => stripKindPrefix(a) === stripKindPrefix(b);

/**
 * A service may only use environments that the top level declares, so that a typo cannot silently drop its overrides.
 */
const checkUndeclaredEnvironments = (
  serviceTree: MapTree,
  declaredEnvironments: readonly string[],
): readonly ConfigFinding[] => {
  const tree = entryOf(serviceTree, ENVIRONMENTS)?.value;
  return (tree?.kind === 'map' ? tree.entries : [])
    .filter(({ key }) => !declaredEnvironments.some((name) => isSameName(name, key)))
    .map(({ key, place }) => {
      const advice =
        declaredEnvironments.length === 0
          ? `. Add ${quote(`${key}: {}`)} there`
          : suggestion(key, declaredEnvironments);
      const message = `Environment ${quote(key)} is not in the top-level \`${ENVIRONMENTS}\`${advice}`;
      return findingAt('invalid-environment', place, message);
    });
};

const findServiceEntryProblem = ({ key, value }: Entry, earlierEntries: readonly Entry[]): string | null => {
  const error = nameProblem(stripKindPrefix(key), 'subdomain');
  if (error !== null) return `Each key of \`${SERVICES}\` is the name of a Deployment. ${error}`;
  if (earlierEntries.some((other) => isSameService(other.key, key)))
    return `Service ${quote(key)} is defined twice. Remove one`;
  return value.kind === 'map' || isEmpty(value)
    ? null
    : `Service ${quote(key)} must be a map of overrides, or \`{}\`. Indent the keys under its name`;
};

const isDeploymentKey = ({ key }: Entry): boolean => key === 'deployment';
const withoutDeploymentKey = (entries: readonly Entry[]): readonly Entry[] =>
  entries.filter((entry) => !isDeploymentKey(entry));

const readServiceOverrides = (
  entry: Entry,
  earlierEntries: readonly Entry[],
  declaredEnvironments: readonly string[],
): { readonly service: Service; readonly issues: readonly ConfigFinding[] } => {
  const { name, entries } = overridesOf(entry);
  const serviceTree: MapTree = { kind: 'map', entries, place: entry.place };
  const environments = environmentsIn(serviceTree, '');
  const error = findServiceEntryProblem(entry, earlierEntries);
  const deploymentEntries = [entries, ...environments.all.map((environment) => environment.entries)]
    .flat()
    .filter(isDeploymentKey);
  const issues = [
    ...(error === null ? [] : [buildInvalidServiceFinding(entry.place, error)]),
    ...deploymentEntries.map(({ place }) =>
      buildInvalidServiceFinding(
        { ...place, path: SERVICES },
        `The key ${quote(name)} names the Deployment. Remove \`deployment\``,
      ),
    ),
    ...environments.issues,
    ...checkUndeclaredEnvironments(serviceTree, declaredEnvironments),
  ];
  const service = {
    name,
    entries: withoutDeploymentKey(entries).filter(({ key }) => key !== ENVIRONMENTS),
    environments: environments.all.map((environment) => ({
      ...environment,
      entries: withoutDeploymentKey(environment.entries),
    })),
  };
  return { service, issues };
};

const findServicesMapProblem = (tree: Tree): string | null => {
  if (tree.kind !== 'map' || tree.entries.length === 0)
    return 'Expected a map of services by Deployment name, such as `cart: { interval: 5m }`';
  return tree.entries.length > MOST_SERVICES
    ? `Too many services (${tree.entries.length}). The maximum is ${MOST_SERVICES}`
    : null;
};

/** Reads `services` from the config file. `declaredEnvironments` holds the names of the top-level environments. */
export const servicesIn = (file: MapTree, declaredEnvironments: readonly string[]): Services => {
  const entry = entryOf(file, SERVICES);
  if (entry === null) return { all: [], place: null, issues: [] };
  const { value: tree, place } = entry;
  const error = findServicesMapProblem(tree);
  if (error !== null || tree.kind !== 'map')
    return { all: [], place, issues: [buildInvalidServiceFinding(tree.place, error ?? '')] };
  const results = tree.entries.map((serviceEntry, index) =>
    readServiceOverrides(serviceEntry, tree.entries.slice(0, index), declaredEnvironments),
  );
  return { all: results.map(({ service }) => service), place, issues: results.flatMap(({ issues }) => issues) };
};

/**
 * Returns an error if `deployment` selects no entry of `services`. An unlisted Deployment is reported at the config
 * file and not at the input, so that `abort` still works on a service that was just removed from the file.
 */
export const unchosen = (
  { all, place }: Services,
  deployment: string,
  isRelease: boolean,
): readonly ConfigFinding[] => {
  const names = all.map(({ name }) => name);
  if (place === null || all.length === 0 || names.some((name) => isSameService(name, deployment))) return [];
  if (deployment !== '') {
    const message = `\`${SERVICES}\` has no entry for Deployment ${quote(stripKindPrefix(deployment))}${suggestion(stripKindPrefix(deployment), names)}`;
    return [buildInvalidServiceFinding(place, message)];
  }
  const namesPreview = `${listed(names.slice(0, 5))}${names.length > 5 ? ` and ${names.length - 5} more` : ''}`;
  const message = `\`deployment\` is missing. Set it to one of the \`${SERVICES}\` in \`${place.file}\`: ${namesPreview}`;
  return isRelease ? [findingAt('missing-input', atInput('deployment'), message)] : [];
};
