// Gives each value of a Helm release a place: a file of the repository, a new file, or the release itself for secrets.
import { posix } from 'node:path';
import { stringify } from 'yaml';
import type { KubeObject } from '../../../base/kube/objects.ts';
import { formatNameList } from '../../../base/util/name-suggestions.ts';
import { asArray, asRecord } from '../../../base/util/shape.ts';
import { ok, problem, type Result } from '../../../base/util/units.ts';
import type { ConfigFile } from '../../../config/file.ts';
import type { CliContext } from '../subcommand.ts';
import { readYamlMap } from '../workflow-steps.ts';
import { getValuesFilePath } from './files.ts';
import { toRepositoryPath } from './find-chart.ts';
import {
  flattenHelmValues,
  type HelmValue,
  hasSameValue,
  hasValueKey,
  mayHoldSecret,
  mergeValuesFiles,
  nestHelmValues,
  selectValuesFiles,
  type ValuesFile,
} from './helm-values.ts';

export interface ValuesSearch {
  readonly namespace: string;
  readonly releaseName: string;
  readonly installedValues: readonly HelmValue[];
  readonly objects: readonly KubeObject[];
  /** The keys that the workflow sets itself. */
  readonly imageKeys: readonly string[];
  readonly repositoryFiles: readonly string[];
}

export interface PlacedValues {
  /** The files for `-f`, in order. */
  readonly paths: readonly string[];
  readonly newFiles: readonly ConfigFile[];
  readonly secretKeys: readonly string[];
  readonly guesses: readonly string[];
}

const listSecretData = (objects: readonly KubeObject[]): readonly string[] =>
  objects
    .filter(({ kind }) => kind === 'Secret')
    .flatMap(({ data, stringData }) => {
      const encoded = Object.values(asRecord(data)).map(String);
      const decoded = encoded.map((text) => Buffer.from(text, 'base64').toString());
      return [...encoded, ...decoded, ...Object.values(asRecord(stringData)).map(String)];
    });

const formatKeys = (values: readonly HelmValue[]): string => formatNameList(values.map(({ key }) => key));

/** Files that are named after the namespace, production or the release come first. */
const listCandidatePaths = ({ repositoryFiles, namespace, releaseName }: ValuesSearch): readonly string[] => {
  const rank = (path: string): number => [namespace, 'prod', releaseName].filter((word) => path.includes(word)).length;
  return repositoryFiles
    .filter((path) => !/(?:^|\/)(?:templates|crds|tests?|\.github\/workflows)\//.test(path))
    .filter((path) => !/^(?:Chart\.yaml|.*-lock\.yaml)$/.test(posix.basename(path)))
    .toSorted((a, b) => rank(b) - rank(a));
};

/** `init` wrote such a file for another release. Sharing it would send that release's later edits to this one. */
const GENERATED_VALUES_PATH = /^\.github\/canary(?:\/[^/]+)?-values\.yml$/;
const TEST_ENVIRONMENT = /\b(?:dev|development|local|preview|qa|stage|staging|test|uat)\b/;

/** A few values in a file such as `values-staging.yaml` can match production's by chance. */
const seemsToBeForOtherEnvironment = (
  { path, values }: ValuesFile,
  namespace: string,
  installed: readonly HelmValue[],
): boolean => TEST_ENVIRONMENT.test(path) && !TEST_ENVIRONMENT.test(namespace) && values.length * 2 <= installed.length;

export const placeHelmValues = (cli: CliContext, search: ValuesSearch): Result<PlacedValues, string> => {
  const { workspace, options, run } = cli;
  const isRelevant = ({ key }: HelmValue): boolean => !search.imageKeys.includes(key);
  const readValuesFile = (path: string): ValuesFile => ({
    path,
    values: flattenHelmValues(readYamlMap(workspace, path, 'yaml-1.1')).filter(isRelevant),
  });
  const installed = search.installedValues.filter(isRelevant);
  const newPath = getValuesFilePath(run.inputs.values);
  const namedPaths: string[] = [];
  for (const flag of asArray(options['values'])) {
    const path = toRepositoryPath(workspace, String(flag));
    if (path === null || path === newPath)
      return problem(`--values takes a file in this repository, except ${newPath}`);
    namedPaths.push(path);
  }

  const guesses: string[] = [];
  let files: readonly ValuesFile[] = namedPaths.map(readValuesFile);
  let candidates: readonly ValuesFile[] = [];
  if (files.length === 0 && installed.length > 0) {
    candidates = listCandidatePaths(search)
      .filter((path) => path !== newPath && !GENERATED_VALUES_PATH.test(path))
      .map(readValuesFile)
      .filter((file) => !seemsToBeForOtherEnvironment(file, search.namespace, installed));
    files = selectValuesFiles(installed, candidates);
    if (files.length > 0)
      guesses.push(
        `The release's values match ${files.map(({ path }) => path).join(' and ')}. --values overrides that`,
      );
  }

  // A file that the user names wins over the installed value, unless it only has an empty placeholder.
  const inFiles = mergeValuesFiles(files);
  const given = inFiles.filter((entry) => (entry.value ?? '') !== '' || hasSameValue(installed, entry));
  const changed = given.filter((entry) => !hasSameValue(installed, entry));
  if (changed.length > 0) run.log.warning(`The first release changes these values: ${formatKeys(changed)}`);
  const missing = installed.filter((entry) => !hasValueKey(given, entry));
  const secretData = listSecretData(search.objects);
  const secrets = missing.filter(({ key, value }) => mayHoldSecret(key, value, secretData));
  const plain = missing.filter((entry) => !secrets.includes(entry));

  // Helm lets a file override a reused value, so a placeholder would erase the secret.
  const erased = secrets.filter((entry) => hasValueKey(inFiles, entry));
  if (erased.length > 0)
    return problem(
      `A values file would overwrite the installed ${formatKeys(erased)} with an empty value. Remove that from the file, or pass your own command with --helm`,
    );

  const newFiles: ConfigFile[] = [];
  if (plain.length > 0) {
    const header = `# The values of the Helm release ${search.releaseName} that no other file has.\n`;
    newFiles.push({ path: newPath, text: header + stringify(nestHelmValues(plain), { version: '1.1', lineWidth: 0 }) });
    guesses.push(`${newPath} keeps the values that no file had: ${formatKeys(plain)}. Check it for secrets`);
    const similar = candidates.find(
      ({ values }) => values.filter((entry) => hasSameValue(plain, entry)).length * 2 >= Math.max(1, values.length),
    );
    if (similar !== undefined)
      guesses.push(`${similar.path} is not used, because only some of its values are installed. --values adds it`);
  }
  if (secrets.length > 0)
    guesses.push(`These values look like credentials, so they stay in the Helm release: ${formatKeys(secrets)}`);
  const paths = [...files, ...newFiles].map(({ path }) => path);
  return ok({ paths, newFiles, secretKeys: secrets.map(({ key }) => key), guesses });
};
