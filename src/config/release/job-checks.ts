import { JOB_PLACEHOLDERS, type JobCheck } from '../../rollout/model/checks.ts';
import { fieldsOf, listOf } from '../../util/shape.ts';
import type { Json, Ms } from '../../util/units.ts';
import type { Reading } from '../text/fields.ts';
import { pathProblem, variableIn } from '../text/path.ts';
import { inputTree, type MapTree, type Place } from '../text/tree.ts';
import { nearest, quote } from '../text/words.ts';
import { readDocuments } from './manifest-documents.ts';
import { readTests } from './workflow-checks.ts';

const SHORTEST: Ms = 5_000;
const LONGEST_PATH = 200;
const KNOWN: readonly string[] = JOB_PLACEHOLDERS;

/** Jobs that test the canary, each with what its file holds. */
export const readJobs = (trees: readonly MapTree[], reading: Reading): readonly JobCheck[] => {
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
      ? `\`job\` is the path of a file, such as \`k8s/smoke-test.yaml\`: one line of at most ${LONGEST_PATH} characters`
      : pathProblem(path, 'the Job');
  const read = why === null ? workspaceFile(path) : ({ kind: 'refused', why } as const);
  if (read.kind === 'read') return read.text;
  const missing = `${quote(path)} does not exist in the workspace; \`job\` names a file with a Job of Kubernetes. Is there a checkout step before this one?`;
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
        `${path}:${line ?? 1}: nothing fills in ${quote(all)}; did you mean \`{{${near}}}\`?`,
      );
    else if (name.startsWith('args.'))
      warn(
        'job-placeholder-unknown',
        `${path}:${line ?? 1}: nothing fills in ${quote(all)} of Argo Rollouts; write its value, or one of ${KNOWN.map((one) => `\`{{${one}}}\``).join(', ')}`,
      );
    return all;
  });

const jobIn = (path: string, text: string, reading: Reading): Json => {
  const { report } = reading;
  const { objects, issues } = readDocuments(path, disguised(path, text, reading), reading.warn);
  for (const { at, message, rule } of issues) report(at, message, rule);
  if (objects === null || issues.length > 0) return null;
  const job = objects.find(({ kind, content }) => kind === 'Job' && content['apiVersion'] === 'batch/v1');
  if (job === undefined) {
    const found = objects[0] === undefined ? 'nothing' : `a ${quote(objects[0].kind)}`;
    report(
      { file: path, line: 1, column: 1, path: '' },
      `expected a \`Job\` of \`batch/v1\`, got ${found}; \`kubectl create job NAME --image=IMAGE --dry-run=client -o yaml\` prints one`,
    );
    return null;
  }
  for (const other of objects.filter((one) => one !== job))
    report(
      other.at([]),
      `a check is one Job, and this ${quote(other.kind)} would not be created; move it to a file of its own`,
    );
  const { template, completions } = fieldsOf(job.content['spec']);
  if (listOf(fieldsOf(fieldsOf(template)['spec'])['containers']).length === 0)
    report(job.at(['spec', 'template', 'spec']), 'the Job runs nothing: `spec.template.spec.containers` is missing');
  if (completions === 0) report(job.at(['spec', 'completions']), 'with 0 the Job passes without a test; leave it out');
  return JSON.parse(JSON.stringify(job.content).replace(/⟦⟦ *([\w-]+) *⟧⟧/g, '{{$1}}'));
};
