// Fetches the chart and the values once. Every later Helm call gets these copies, so a chart or a file that changes
// during the canary is not promoted untested.
import { createHash } from 'node:crypto';
import { finding } from '../../findings/finding.ts';
import type { PrivateFolder } from '../../ports/application.ts';
import { canonical, fieldsOf, textOf } from '../../util/shape.ts';
import { ok, problem } from '../../util/units.ts';
import { digestChart } from './archive.ts';
import { invalidArguments } from './command.ts';
import { type Flag, formatFlags, GLOBAL_FLAGS, omitFlags, selectFlags } from './flags.ts';
import { type HelmAnswer, type HelmContext, parseOutput, reportFailure, runHelm } from './program.ts';

export interface HelmInputs {
  /** The chart's archive. */
  readonly chart: Uint8Array;
  /** The merged values of all `--values` flags. Is null if there are none. */
  readonly values: string | null;
  /** The content of each file that `--set-file` names, in order. */
  readonly files: readonly Uint8Array[];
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

/** Follows `LocateChart` in Helm's pkg/action/install.go: without `--repo`, a path that exists is the chart. */
const fetchChart = (context: HelmContext, chart: string): HelmAnswer<Uint8Array> =>
  context.tools.withFolder(async (folder) => {
    const { flags, has } = context.command;
    const pass = (names: readonly string[]): readonly string[] => formatFlags(selectFlags(flags, names));
    const hasRepository = Boolean(flags.findLast(({ name }) => name === '--repo')?.value);
    const local = hasRepository ? null : context.tools.readPath(chart);
    if (local === null && !hasRepository && /^[./]/.test(chart)) {
      const advice = 'Check the path, and add a checkout step before this one';
      return problem(finding('helm-failed', 'helm', 'The path of the chart does not exist', advice));
    }
    if (local !== null && has('--verify')) {
      const verified = await runHelm(context, folder, ['verify', chart, ...pass(['--keyring'])]);
      if (verified.kind !== 'succeeded') return reportFailure(context, verified, 'verify the chart');
    }
    if (local?.kind === 'file') return ok(local.content);

    const destination = `--destination=${folder.path}`;
    const words =
      local === null ? ['pull', chart, destination, ...pass(DOWNLOAD_FLAGS)] : ['package', chart, destination];
    let result = await runHelm(context, folder, words);
    // `helm upgrade --dependency-update` updates only if a dependency is missing, and `helm package` would always.
    if (result.kind === 'failed' && local !== null && has('--dependency-update'))
      result = await runHelm(context, folder, [...words, '--dependency-update', ...pass(CREDENTIAL_FLAGS)]);
    const action = local === null ? 'download the chart' : 'load the chart';
    if (result.kind !== 'succeeded') return reportFailure(context, result, action);
    // With `--verify`, Helm saves the provenance file beside the archive.
    const archive = folder.readFile((name) => !name.endsWith('.prov') && !name.startsWith('secret-'));
    return archive === null
      ? reportFailure(context, { kind: 'failed', error: 'it wrote no archive' }, action)
      : ok(archive);
  });

/** Helm reads the values for a chart without objects, because only Helm knows its downloader plugins and its merge. */
const renderEmptyChart = (context: HelmContext, flags: readonly Flag[]): HelmAnswer<unknown> =>
  context.tools.withFolder(async (folder) => {
    folder.writeFile('values/Chart.yaml', 'apiVersion: v2\nname: values\nversion: 1.0.0\n');
    folder.writeFile('values/templates/NOTES.txt', `{{ range .Values.${FILES_KEY} }}{{ b64enc . }},{{ end }}`);
    const words = ['install', 'canary-rollout-values', `${folder.path}/values`, '--dry-run=client', '--output=json'];
    const result = await runHelm(context, folder, [...words, ...formatFlags(flags)]);
    return result.kind === 'succeeded'
      ? ok(parseOutput(result.stdout))
      : reportFailure(context, result, 'read the values');
  });

/** JSON allows these characters in a string, and YAML refuses them or reads them as line breaks. */
const NOT_PRINTABLE_IN_YAML = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

export const toYaml = (content: unknown): string =>
  JSON.stringify(content).replace(
    NOT_PRINTABLE_IN_YAML,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

const fetchValues = async (context: HelmContext): HelmAnswer<string | null> => {
  const flags = selectFlags(context.command.flags, ['--values']);
  if (flags.length === 0) return ok(null);
  // The error for a file that is not valid YAML may quote it, and then there are no parsed values to hide.
  for (const path of flags.flatMap(({ value }) => value?.split(',') ?? [])) {
    const local = context.tools.readPath(path);
    if (local?.kind === 'file') context.secrets.addValuesFile(Buffer.from(local.content).toString());
  }
  const release = await renderEmptyChart(context, flags);
  if (!release.ok) return release;
  const values = fieldsOf(fieldsOf(release.value)['config']);
  context.secrets.addValues(values);
  return ok(toYaml(values));
};

/** `key=path,key={path,path}`, in which a backslash escapes the next character (pkg/strvals/parser.go). */
const ASSIGNMENT = /((?:\\.|[^=\\])+)=(?:\{([^}]*)\}|((?:\\.|[^,\\])*))/gs;

const mapFilePaths = (flags: readonly Flag[], map: (path: string) => string): readonly Flag[] => {
  const mapAssignment = (whole: string, key: string, list: string | undefined, path: string | undefined): string => {
    if (list !== undefined) return `${key}={${list.split(',').map(map).join(',')}}`;
    return path ? `${key}=${map(path)}` : whole;
  };
  return flags.map(({ name, value }) => ({
    name,
    value: name === '--set-file' && value !== null ? value.replace(ASSIGNMENT, mapAssignment) : value,
  }));
};

const fetchFiles = async (context: HelmContext): HelmAnswer<readonly Uint8Array[]> => {
  const requests: Flag[] = [];
  mapFilePaths(context.command.flags, (path) => {
    requests.push({ name: '--set-file', value: `${FILES_KEY}[${requests.length}]=${path}` });
    return path;
  });
  if (requests.length === 0) return ok([]);
  const release = await renderEmptyChart(context, requests);
  if (!release.ok) return release;
  const notes = textOf(fieldsOf(fieldsOf(release.value)['info'])['notes']) ?? '';
  const files = notes.split(',', requests.length).map((content) => Buffer.from(content, 'base64'));
  for (const content of files) context.secrets.addValues({ file: content.toString() });
  return ok(files);
};

export const fetchInputs = async (context: HelmContext): HelmAnswer<HelmInputs> => {
  const { chart: reference } = context.command;
  if (reference === null)
    return problem(invalidArguments('The command names no chart', 'Write `upgrade --install RELEASE CHART`'));
  const values = await fetchValues(context);
  if (!values.ok) return values;
  const files = await fetchFiles(context);
  if (!files.ok) return files;
  const chart = await fetchChart(context, reference);
  if (!chart.ok) return chart;
  const contents = [
    digestChart(chart.value),
    values.value,
    files.value.map((file) => Buffer.from(file).toString('hex')),
  ];
  const digest = createHash('sha256').update(canonical(contents)).digest('hex');
  return ok({ chart: chart.value, values: values.value, files: files.value, digest });
};

/** Writes the copies into `folder`. Returns the chart's path, and the user's flags with the copies in place of their sources. */
export const writeInputs = (
  folder: PrivateFolder,
  flags: readonly Flag[],
  inputs: HelmInputs,
): { readonly chart: string; readonly flags: readonly Flag[] } => {
  const files = [...inputs.files];
  const kept = omitFlags(flags, [...GLOBAL_FLAGS, ...DOWNLOAD_FLAGS, '--dependency-update', '--values']);
  const copied = mapFilePaths(kept, () => folder.writeSecret(files.shift() ?? '').replace(/[\\,]/g, '\\$&'));
  const values = inputs.values === null ? [] : [{ name: '--values', value: folder.writeSecret(inputs.values) }];
  return { chart: folder.writeFile('chart.tgz', inputs.chart), flags: [...values, ...copied] };
};
