// Fetches the Helm chart and its values once. Every later Helm call uses these copies, so a chart or file that changes
// during the canary is not promoted untested.
import { createHash } from 'node:crypto';
import { createFinding } from '../../../base/findings/finding.ts';
import type { PrivateFolder } from '../../../base/ports/whole-release.ts';
import { asRecord, asString, toCanonicalJson } from '../../../base/util/shape.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { computeChartDigest } from './archive.ts';
import { formatHelmFlags, HELM_GLOBAL_FLAGS, type HelmFlag, omitHelmFlags, selectHelmFlags } from './flags.ts';
import { type AsyncHelmResult, type HelmContext, parseHelmJsonOutput, reportHelmFailure, runHelm } from './program.ts';

export interface HelmInputs {
  readonly chartArchive: Uint8Array;
  /** The merged values of all `--values` flags, or null if there are none. */
  readonly mergedValues: string | null;
  /** The content of each file that `--set-file` names, in order. */
  readonly setFileContents: readonly Uint8Array[];
  readonly digest: string;
}

const FILES_KEY = 'canaryRolloutFiles';
const CREDENTIAL_FLAGS = [
  '--username',
  '--password',
  '--ca-file',
  '--cert-file',
  '--key-file',
  '--insecure-skip-tls-verify',
  '--plain-http',
  '--keyring',
];
const DOWNLOAD_FLAGS = [...CREDENTIAL_FLAGS, '--repo', '--version', '--devel', '--verify', '--pass-credentials'];

/**
 * Without `--repo`, an existing local path is taken as the chart, as in `LocateChart` in Helm's pkg/action/install.go.
 */
const fetchChartArchive = (context: HelmContext, chart: string): AsyncHelmResult<Uint8Array> =>
  context.tools.withFolder(async (folder) => {
    const { flags, hasFlag } = context.command;
    const forwardFlags = (names: readonly string[]): readonly string[] =>
      formatHelmFlags(selectHelmFlags(flags, names));
    const hasRepository = Boolean(flags.findLast(({ name }) => name === '--repo')?.value);
    const localEntry = hasRepository ? null : context.tools.readPath(chart);
    if (localEntry === null && !hasRepository && /^[./]/.test(chart)) {
      const advice = 'Check the path, and that the repository is checked out';
      return problem(
        createFinding('helm-failed', { where: 'helm', message: 'The path of the chart does not exist', advice }),
      );
    }
    if (localEntry !== null && hasFlag('--verify')) {
      const verifyResult = await runHelm(context, folder, ['verify', chart, ...forwardFlags(['--keyring'])]);
      if (verifyResult.kind !== 'succeeded') return reportHelmFailure(context, verifyResult, 'verify the chart');
    }
    if (localEntry?.kind === 'file') return ok(localEntry.content);

    const destination = `--destination=${folder.path}`;
    const words =
      localEntry === null
        ? ['pull', chart, destination, ...forwardFlags(DOWNLOAD_FLAGS)]
        : ['package', chart, destination];
    let result = await runHelm(context, folder, words);
    // Chart dependencies are updated only after `helm package` has failed. This mimics `helm upgrade
    // --dependency-update`, which updates them only if one is missing. With the same flag, `helm package` would always
    // update them.
    if (result.kind === 'failed' && localEntry !== null && hasFlag('--dependency-update'))
      result = await runHelm(context, folder, [...words, '--dependency-update', ...forwardFlags(CREDENTIAL_FLAGS)]);
    const action = localEntry === null ? 'download the chart' : 'load the chart';
    if (result.kind !== 'succeeded') return reportHelmFailure(context, result, action);
    // With `--verify`, Helm saves a `.prov` provenance file next to the chart archive. That file must not be mistaken
    // for the archive.
    const archive = folder.readFile((name) => !name.endsWith('.prov') && !name.startsWith('secret-'));
    if (archive === null) return reportHelmFailure(context, { kind: 'failed', error: 'it wrote no archive' }, action);
    return ok(archive);
  });

/**
 * Renders a chart without objects, so that Helm reads the user's values and prints them. The action does not read the
 * values itself, because only Helm knows its downloader plugins and merge rules.
 */
const readHelmValuesViaEmptyChart = (context: HelmContext, flags: readonly HelmFlag[]): AsyncHelmResult<unknown> =>
  context.tools.withFolder(async (folder) => {
    folder.writeFile('values/Chart.yaml', 'apiVersion: v2\nname: values\nversion: 1.0.0\n');
    folder.writeFile('values/templates/NOTES.txt', `{{ range .Values.${FILES_KEY} }}{{ b64enc . }},{{ end }}`);
    const words = ['install', 'canary-rollout-values', `${folder.path}/values`, '--dry-run=client', '--output=json'];
    const result = await runHelm(context, folder, [...words, ...formatHelmFlags(flags)]);
    if (result.kind !== 'succeeded') return reportHelmFailure(context, result, 'read the values');
    return ok(parseHelmJsonOutput(result.stdout));
  });

/** JSON allows these characters in a string, but YAML rejects them or reads them as line breaks. */
const NOT_PRINTABLE_IN_YAML = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

export const toYamlSafeJson = (content: unknown): string =>
  JSON.stringify(content).replace(
    NOT_PRINTABLE_IN_YAML,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

const fetchMergedValues = async (context: HelmContext): AsyncHelmResult<string | null> => {
  const flags = selectHelmFlags(context.command.flags, ['--values']);
  if (flags.length === 0) return ok(null);
  // The raw text of each values file is registered with the secret masker before Helm runs, because Helm's error may
  // quote a file that is not valid YAML.
  for (const path of flags.flatMap(({ value }) => value?.split(',') ?? [])) {
    const localEntry = context.tools.readPath(path);
    if (localEntry?.kind === 'file') context.secrets.addValuesFile(Buffer.from(localEntry.content).toString());
  }
  const release = await readHelmValuesViaEmptyChart(context, flags);
  if (!release.ok) return release;
  const values = asRecord(asRecord(release.value)['config']);
  context.secrets.addValues(values);
  return ok(toYamlSafeJson(values));
};

/**
 * Matches the assignments of `--set-file`, such as `key=path,key={path,path}`. A backslash escapes the next character
 * (Helm's pkg/strvals/parser.go).
 */
const SET_FILE_ASSIGNMENT = /((?:\\.|[^=\\])+)=(?:\{([^}]*)\}|((?:\\.|[^,\\])*))/gs;

const mapPathsInSetFileFlags = (flags: readonly HelmFlag[], map: (path: string) => string): readonly HelmFlag[] => {
  const mapAssignmentPaths = (
    assignment: string,
    key: string,
    list: string | undefined,
    path: string | undefined,
  ): string => {
    if (list !== undefined) return `${key}={${list.split(',').map(map).join(',')}}`;
    return path ? `${key}=${map(path)}` : assignment;
  };
  return flags.map(({ name, value }) => ({
    name,
    value: name === '--set-file' && value !== null ? value.replace(SET_FILE_ASSIGNMENT, mapAssignmentPaths) : value,
  }));
};

const readFilesNamedBySetFileFlags = async (context: HelmContext): AsyncHelmResult<readonly Uint8Array[]> => {
  const requests: HelmFlag[] = [];
  mapPathsInSetFileFlags(context.command.flags, (path) => {
    requests.push({ name: '--set-file', value: `${FILES_KEY}[${requests.length}]=${path}` });
    return path;
  });
  if (requests.length === 0) return ok([]);
  const release = await readHelmValuesViaEmptyChart(context, requests);
  if (!release.ok) return release;
  const notes = asString(asRecord(asRecord(release.value)['info'])['notes']) ?? '';
  const files = notes.split(',', requests.length).map((content) => Buffer.from(content, 'base64'));
  for (const content of files) context.secrets.addValues({ file: content.toString() });
  return ok(files);
};

export const fetchHelmInputs = async (context: HelmContext): AsyncHelmResult<HelmInputs> => {
  const { chart: reference } = context.command;
  if (reference === null) {
    const advice = 'Write `upgrade --install RELEASE CHART`';
    return problem(createFinding('helm-arguments', { where: 'helm', message: 'The command names no chart', advice }));
  }
  const values = await fetchMergedValues(context);
  if (!values.ok) return values;
  const files = await readFilesNamedBySetFileFlags(context);
  if (!files.ok) return files;
  const chart = await fetchChartArchive(context, reference);
  if (!chart.ok) return chart;
  const contents = [
    computeChartDigest(chart.value),
    values.value,
    files.value.map((file) => Buffer.from(file).toString('hex')),
  ];
  const digest = createHash('sha256').update(toCanonicalJson(contents)).digest('hex');
  return ok({ chartArchive: chart.value, mergedValues: values.value, setFileContents: files.value, digest });
};

/**
 * Writes the fetched chart and values into `folder`. Returns the chart's path, and the user's flags rewritten to point
 * at the copies.
 */
export const writeHelmInputs = (
  folder: PrivateFolder,
  flags: readonly HelmFlag[],
  inputs: HelmInputs,
): { readonly chart: string; readonly flags: readonly HelmFlag[] } => {
  const files = [...inputs.setFileContents];
  const keptFlags = omitHelmFlags(flags, [...HELM_GLOBAL_FLAGS, ...DOWNLOAD_FLAGS, '--dependency-update', '--values']);
  const flagsWithCopies = mapPathsInSetFileFlags(keptFlags, () =>
    folder.writeSecret(files.shift() ?? '').replace(/[\\,]/g, '\\$&'),
  );
  const values =
    inputs.mergedValues === null ? [] : [{ name: '--values', value: folder.writeSecret(inputs.mergedValues) }];
  return { chart: folder.writeFile('chart.tgz', inputs.chartArchive), flags: [...values, ...flagsWithCopies] };
};
