// Parses the config file's `services` key, which holds overrides for each Deployment of a monorepo.
import { buildWholeInputPosition } from '../../base/findings/position.ts';
import { findObjectNameProblem } from '../text/names.ts';
import type { ReportIssue } from '../text/reporter.ts';
import { findMapEntry, type MapTree, type SourcePosition, type Tree, type YamlMapEntry } from '../text/tree.ts';
import { formatBacktickList, quoteUserValue, suggestClosestName } from '../text/words.ts';
import {
  checkEnvironmentsShape,
  ENVIRONMENTS_KEY,
  type EnvironmentOverrides,
  isNullNode,
  isSameEnvironmentName,
  readEnvironmentOverrides,
  toOverridesFromYamlEntry,
} from './environments.ts';

export const SERVICES_KEY = 'services';

/** The limit on `services` equals the maximum number of jobs in a GitHub Actions matrix. */
export const MAX_MONOREPO_SERVICES = 256;

export interface ServiceOverrides {
  readonly name: string;
  /**
   * The service's overrides except `environments`, with the key paths that they would have at the top level of the
   * config file.
   */
  readonly entries: readonly YamlMapEntry[];
  readonly environments: readonly EnvironmentOverrides[];
}

export interface ServicesSection {
  readonly all: readonly ServiceOverrides[];
  /** The position of the `services` key, or null if the config file does not have it. */
  readonly place: SourcePosition | null;
}

/** Removes the kind prefix from a name such as `rollout/cart` or `ksvc/cart`. */
const stripKindPrefix = (name: string): string => name.trim().replace(/^[^/]*\//, '');

export const isSameDeploymentName = (a: string, b: string): boolean => stripKindPrefix(a) === stripKindPrefix(b);

/**
 * A service may only use environments that the top level declares, so that a typo cannot silently drop its overrides.
 */
const checkUndeclaredEnvironments = (
  serviceTree: MapTree,
  declaredEnvironments: readonly string[],
  report: ReportIssue,
): void => {
  const tree = findMapEntry(serviceTree, ENVIRONMENTS_KEY)?.value;
  if (tree?.kind !== 'map') return;
  for (const { key, place } of tree.entries) {
    if (declaredEnvironments.some((name) => isSameEnvironmentName(name, key))) continue;
    const advice =
      declaredEnvironments.length === 0
        ? `. Add ${quoteUserValue(`${key}: {}`)} there`
        : suggestClosestName(key, declaredEnvironments);
    const message = `Environment ${quoteUserValue(key)} is not in the top-level \`${ENVIRONMENTS_KEY}\`${advice}`;
    report('invalid-environment', place, message);
  }
};

const findServiceEntryProblem = (
  { key, value }: YamlMapEntry,
  earlierEntries: readonly YamlMapEntry[],
): string | null => {
  const error = findObjectNameProblem(stripKindPrefix(key), 'subdomain');
  if (error !== null) return `Each key of \`${SERVICES_KEY}\` is the name of a Deployment. ${error}`;
  if (earlierEntries.some((other) => isSameDeploymentName(other.key, key)))
    return `Service ${quoteUserValue(key)} is defined twice. Remove one`;
  return value.kind === 'map' || isNullNode(value)
    ? null
    : `Service ${quoteUserValue(key)} must be a map of overrides, or \`{}\`. Indent the keys under its name`;
};

const isDeploymentKey = ({ key }: YamlMapEntry): boolean => key === 'deployment';
const withoutDeploymentKey = (entries: readonly YamlMapEntry[]): readonly YamlMapEntry[] =>
  entries.filter((entry) => !isDeploymentKey(entry));

const readServiceOverrides = (
  entry: YamlMapEntry,
  earlierEntries: readonly YamlMapEntry[],
  declaredEnvironments: readonly string[],
  report: ReportIssue,
): ServiceOverrides => {
  const { name, entries } = toOverridesFromYamlEntry(entry);
  const serviceTree: MapTree = { kind: 'map', entries, place: entry.place };
  const environments = readEnvironmentOverrides(serviceTree);
  const error = findServiceEntryProblem(entry, earlierEntries);
  const deploymentEntries = [entries, ...environments.map((environment) => environment.entries)]
    .flat()
    .filter(isDeploymentKey);
  if (error !== null) report('invalid-service', entry.place, error);
  for (const { place } of deploymentEntries) {
    const message = `The key ${quoteUserValue(name)} names the Deployment. Remove \`deployment\``;
    report('invalid-service', { ...place, path: SERVICES_KEY }, message);
  }
  checkEnvironmentsShape(serviceTree, report);
  checkUndeclaredEnvironments(serviceTree, declaredEnvironments, report);
  return {
    name,
    entries: withoutDeploymentKey(entries).filter(({ key }) => key !== ENVIRONMENTS_KEY),
    environments: environments.map((environment) => ({
      ...environment,
      entries: withoutDeploymentKey(environment.entries),
    })),
  };
};

const findServicesMapProblem = (tree: Tree): string | null => {
  if (tree.kind !== 'map' || tree.entries.length === 0)
    return 'Expected a map of services by Deployment name, such as `cart: { interval: 5m }`';
  return tree.entries.length > MAX_MONOREPO_SERVICES
    ? `Too many services (${tree.entries.length}). The maximum is ${MAX_MONOREPO_SERVICES}`
    : null;
};

/** Reads `services` from the config file. `declaredEnvironments` holds the names of the top-level environments. */
export const readServicesSection = (
  file: MapTree,
  declaredEnvironments: readonly string[],
  report: ReportIssue,
): ServicesSection => {
  const entry = findMapEntry(file, SERVICES_KEY);
  if (entry === null) return { all: [], place: null };
  const { value: tree, place } = entry;
  const error = findServicesMapProblem(tree);
  if (error !== null || tree.kind !== 'map') {
    report('invalid-service', tree.place, error ?? '');
    return { all: [], place };
  }
  const all = tree.entries.map((serviceEntry, index) =>
    readServiceOverrides(serviceEntry, tree.entries.slice(0, index), declaredEnvironments, report),
  );
  return { all, place };
};

/**
 * Reports an error if the `deployment` input matches no entry of the config file's `services`. The error is attributed
 * to the file, not to the input, so that `abort` still works for a service that was just removed from the file.
 */
export const checkServiceSelection = (
  { all, place }: ServicesSection,
  deployment: string,
  isRelease: boolean,
  report: ReportIssue,
): void => {
  const names = all.map(({ name }) => name);
  if (place === null || all.length === 0 || names.some((name) => isSameDeploymentName(name, deployment))) return;
  if (deployment !== '') {
    const message = `\`${SERVICES_KEY}\` has no entry for Deployment ${quoteUserValue(stripKindPrefix(deployment))}${suggestClosestName(stripKindPrefix(deployment), names)}`;
    report('invalid-service', place, message);
  } else if (isRelease) {
    const namesPreview = `${formatBacktickList(names.slice(0, 5))}${names.length > 5 ? ` and ${names.length - 5} more` : ''}`;
    const message = `\`deployment\` is missing. Set it to one of the \`${SERVICES_KEY}\` in \`${place.file}\`: ${namesPreview}`;
    report('missing-input', buildWholeInputPosition('deployment'), message);
  }
};
