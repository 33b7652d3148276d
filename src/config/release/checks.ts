import { JOB_PLACEHOLDERS, type JobCheck, type SmokeCheck, type WorkflowCheck } from '../../rollout/model/checks.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { isPodPath } from '../../util/pod-path.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';
import type { Json, Ms } from '../../util/units.ts';
import { CHECK_KEYS } from '../inputs/config-file-shape.ts';
import { isMisspelt } from '../metrics/metric-fields.ts';
import { reportKeys } from '../metrics/metrics.ts';
import { parseDuration } from '../text/durations.ts';
import { type Reading, soundOf } from '../text/fields.ts';
import { isPort } from '../text/names.ts';
import { pathProblem, variableIn } from '../text/path.ts';
import { entryOf, inputTree, type MapTree, type Place, type ScalarTree } from '../text/tree.ts';
import { nearest, quote } from '../text/words.ts';
import { readDocuments } from './manifest-documents.ts';

const MINUTE: Ms = 60_000;
const WORKFLOW_DEFAULT: Ms = 10 * MINUTE;
/** As long as a job of GitHub may run on GitHub's own runners. */
const WORKFLOW_LONGEST: Ms = 360 * MINUTE;

/** Workflows that test the canary. */
const readWorkflows = (trees: readonly MapTree[], reading: Reading): readonly WorkflowCheck[] =>
  readTests(trees, reading, { key: 'workflow', shortestMs: MINUTE, fileOf });

interface TestKind {
  readonly key: string;
  readonly shortestMs: Ms;
  readonly fileOf: (text: string, place: Place, reading: Reading) => string;
}

/** What workflows and Jobs have in common. */
const readTests = (trees: readonly MapTree[], reading: Reading, kind: TestKind): readonly WorkflowCheck[] => {
  const known = new Set<string>();
  return trees.map((tree) => {
    const scalar = (key: string): ScalarTree | null => {
      const value = entryOf(tree, key)?.value;
      return value?.kind === 'scalar' && !reading.broken(value.place.path) ? value : null;
    };
    const given = scalar(kind.key);
    const file = given === null ? '' : kind.fileOf(given.text.trim(), given.place, reading);
    if (given !== null && known.has(file))
      reading.report(given.place, `Workflow ${quote(file)} is listed twice. Remove one entry`);
    known.add(file);
    return {
      file,
      withinMs: withinOf(scalar('within'), kind.shortestMs, WORKFLOW_LONGEST, reading) ?? WORKFLOW_DEFAULT,
      at: scalar('at') === null ? 'weights' : 'start',
    };
  });
};

/** `smoke-test.yml`, also with its folder. */
const fileOf = (text: string, place: Place, { report }: Reading): string => {
  const file = text.replace(/^(?:\.?\/)?\.github\/workflows\//, '');
  if (!/^[^/\\\p{C}]{1,200}\.ya?ml$/u.test(file)) report(place, `${quote(text)} is not a workflow${intended(text)}`);
  return file;
};

const intended = (text: string): string => {
  if (/\/\.github\/workflows\/|@/.test(text)) return ' in this repository. Use only its file name';
  return '. Use the name of a file in `.github/workflows`, such as `smoke-test.yml`';
};

const SECOND: Ms = 1_000;
const WITHIN_DEFAULT: Ms = 5 * SECOND;
const WITHIN_LONGEST: Ms = 30 * SECOND;
const MOST = 20;
const LONGEST_BODY = 500;

const KINDS = ['path', 'workflow', 'job'] as const;
type Kind = (typeof KINDS)[number];

/** What may be said of a check of that kind alone. */
const OWN: Readonly<Record<Kind, readonly string[]>> = {
  path: ['status', 'body', 'port'],
  workflow: ['at'],
  job: ['at'],
};

/** Parses `checks`: HTTP paths, workflows and Jobs that test the canary. */
export const readChecks = (reading: Reading): Pick<Spec, 'smoke' | 'workflows' | 'jobs'> => {
  const tree = soundOf(reading, 'checks');
  if (tree?.kind !== 'list') return { smoke: [] };
  if (tree.items.length > MOST)
    reading.report(tree.place, `Too many checks (${tree.items.length}). The maximum is ${MOST}`);
  const checks = tree.items.filter((item) => item.kind === 'map');
  for (const check of checks) reportMixed(check, reading);
  const ofKind = (kind: Kind): readonly MapTree[] =>
    checks.filter((check) => (kindsOf(check).at(-1) ?? 'path') === kind);
  const workflows = readWorkflows(ofKind('workflow'), reading);
  const jobs = readJobs(ofKind('job'), reading);
  const smoke = ofKind('path').map((check) => readCheck(check, reading));
  return { smoke, ...(workflows.length > 0 && { workflows }), ...(jobs.length > 0 && { jobs }) };
};

const kindsOf = (tree: MapTree): readonly Kind[] => KINDS.filter((kind) => entryOf(tree, kind) !== null);

const reportMixed = (tree: MapTree, { report }: Reading): void => {
  reportKeys(tree, 'check', CHECK_KEYS, report);
  const given = kindsOf(tree);
  const own = given.at(-1) ?? 'path';
  if (given.length === 0 && !isMisspelt(tree, KINDS, CHECK_KEYS))
    report(tree.place, 'A check needs `path`, `workflow` or `job`');
  if (given.length > 1) report(tree.place, `${given.map(quote).join(' and ')} cannot be combined. Use one per check`);
  for (const { key, place } of tree.entries) {
    const owners = KINDS.filter((kind) => OWN[kind].includes(key));
    if (owners.length > 0 && !owners.includes(own))
      report(place, `\`${key}\` is only valid with ${owners.map(quote).join(' or ')}. This check has \`${own}\``);
  }
};

const readCheck = (tree: MapTree, reading: Reading): SmokeCheck => {
  const scalar = (key: string): ScalarTree | null => {
    const value = entryOf(tree, key)?.value;
    return value?.kind === 'scalar' && !reading.broken(value.place.path) ? value : null;
  };
  if (tree.warning !== undefined) reading.warn('check-head-as-get', tree.warning);
  const path = scalar('path');
  const body = scalar('body');
  if (body !== null && (body.text === '' || body.text.length > LONGEST_BODY))
    reading.report(body.place, `\`body\` must be 1 to ${LONGEST_BODY} characters long`);
  return {
    path: path === null ? '/' : pathOf(path.text.trim(), path.place, reading),
    ...portOf(scalar('port'), reading),
    status: statusOf(scalar('status'), reading),
    body: body?.text ?? null,
    withinMs: withinOf(scalar('within'), SECOND, WITHIN_LONGEST, reading) ?? WITHIN_DEFAULT,
  };
};

const pathOf = (path: string, place: Place, { report }: Reading): string => {
  if (!isPodPath(path)) report(place, `${quote(path)} is not an HTTP path${suggestedPath(path)}`);
  return path;
};

const suggestedPath = (path: string): string => {
  if (/^[^/]+\.ya?ml$/.test(path)) return `. For a workflow, use \`workflow: ${path.slice(0, 80)}\``;
  if (/^[\w./-]{1,80}\.ya?ml$/.test(path) && !path.includes('workflows/')) return `. For a Job, use \`job: ${path}\``;
  const [, own = '/'] = /^https?:\/\/[^/]+(\/.*)?$/i.exec(path) ?? [];
  if (/^https?:/i.test(path)) return `. Checks go directly to the canary pods, so use ${quote(own)}`;
  return isPodPath(`/${path}`) ? `. Did you mean ${quote(`/${path}`)}?` : ', such as `/healthz`';
};

/** `8080`, `http` or, as kubectl writes a scheme, `https:8443`. */
export const portOf = (given: ScalarTree | null, { report }: Reading): Pick<SmokeCheck, 'port' | 'scheme'> => {
  if (given === null) return { port: null, scheme: null };
  const [, scheme, port = ''] = /^(?:(https?):)?(.*)$/s.exec(given.text.trim()) ?? [];
  if (!isPort(port))
    report(
      given.place,
      `${quote(given.text)} is not a port number (1 to 65535) or a port name. For TLS, use the form \`https:8443\``,
    );
  return { port, scheme: scheme === 'https' ? 'https' : scheme === 'http' ? 'http' : null };
};

export const statusOf = (given: ScalarTree | null, { report }: Reading): number | null => {
  if (typeof given?.value !== 'number') return null;
  if (given.value > 599) report(given.place, `${quote(given.text)} is not an HTTP status code (100 to 599)`);
  return given.value;
};

export const withinOf = (given: ScalarTree | null, shortest: Ms, longest: Ms, { report }: Reading): Ms | null => {
  if (given === null) return null;
  const within = parseDuration(given.text.trim(), shortest, longest);
  if (!within.ok) report(given.place, within.problem);
  return within.ok ? within.value : null;
};

const SHORTEST: Ms = 5_000;
const LONGEST_PATH = 200;
const KNOWN: readonly string[] = JOB_PLACEHOLDERS;

/** Jobs that test the canary, each with what its file holds. */
const readJobs = (trees: readonly MapTree[], reading: Reading): readonly JobCheck[] => {
  const manifests = new Map<string, Json>();
  const fileOf = (path: string, place: Place): string => {
    const bare = path.replace(/^(?:\.\/)+/, '');
    const file = bare.includes('/') ? bare : `./${bare}`;
    const text = manifests.has(file) ? null : textAt(path, place, reading);
    manifests.set(file, text === null ? null : jobIn(path, text, reading));
    return file;
  };
  const tests = readTests(trees, reading, { key: 'job', shortestMs: SHORTEST, fileOf });
  return tests.map((test) => ({ ...test, manifest: manifests.get(test.file) ?? null }));
};

const textAt = (path: string, place: Place, { workspaceFile, report }: Reading): string | null => {
  const why =
    path.length > LONGEST_PATH || /\p{C}/u.test(path)
      ? `\`job\` must be a file path of at most ${LONGEST_PATH} characters, such as \`k8s/smoke-test.yaml\``
      : pathProblem(path, 'the Job manifest');
  const read = why === null ? workspaceFile(path) : ({ kind: 'refused', why } as const);
  if (read.kind === 'read') return read.text;
  const missing = `The Job manifest ${quote(path)} does not exist in the workspace. Check that the repository is checked out before this step`;
  report(place, read.kind === 'missing' ? (variableIn(path) ?? missing) : read.why);
  return null;
};

/** YAML would read `image: {{image}}` as a map. Other braces stay: a test's script may have templates of its own. */
const disguised = (path: string, text: string, { warn }: Reading): string =>
  text.replace(/\{\{ *((?:args\.)?[\w-]+) *\}\}/g, (all, name: string, offset: number) => {
    if (KNOWN.includes(name)) return `⟦⟦${all.slice(2, -2)}⟧⟧`;
    const near = nearest(name, KNOWN);
    const { line } = inputTree(path, text).at(offset);
    if (near !== null)
      warn(
        'job-placeholder-unknown',
        `${path}:${line ?? 1}: Unknown placeholder ${quote(all)}. Did you mean \`{{${near}}}\`?`,
      );
    else if (name.startsWith('args.'))
      warn(
        'job-placeholder-unknown',
        `${path}:${line ?? 1}: The Argo Rollouts placeholder ${quote(all)} is not substituted. Use its value, or one of ${KNOWN.map((one) => `\`{{${one}}}\``).join(', ')}`,
      );
    return all;
  });

const jobIn = (path: string, text: string, reading: Reading): Json => {
  const { report } = reading;
  const { objects, issues } = readDocuments(path, disguised(path, text, reading), reading);
  for (const { at, message, rule } of issues) report(at, message, rule);
  if (objects === null || issues.length > 0) return null;
  const job = objects.find(({ kind, content }) => kind === 'Job' && content['apiVersion'] === 'batch/v1');
  if (job === undefined) {
    const found = objects[0] === undefined ? 'nothing' : `a ${quote(objects[0].kind)}`;
    report(
      { file: path, line: 1, column: 1, path: '' },
      `Expected a \`batch/v1\` Job, got ${found}. Generate one with \`kubectl create job NAME --image=IMAGE --dry-run=client -o yaml\``,
    );
    return null;
  }
  for (const other of objects.filter((one) => one !== job))
    report(
      other.at([]),
      `A check creates exactly one Job, so this ${quote(other.kind)} would be ignored. Move it to a separate file`,
    );
  const { template, completions } = fieldsOf(job.content['spec']);
  if (listOf(fieldsOf(fieldsOf(template)['spec'])['containers']).length === 0)
    report(job.at(['spec', 'template', 'spec']), 'The Job has no `spec.template.spec.containers`');
  if (completions === 0)
    report(job.at(['spec', 'completions']), 'With 0, the Job would succeed without running a test. Remove this field');
  return JSON.parse(JSON.stringify(job.content).replace(/⟦⟦ *([\w-]+) *⟧⟧/g, '{{$1}}'));
};
