import type { JobCheck, SmokeCheck, WorkflowCheck } from '../../base/model/checks.ts';
import type { Spec } from '../../base/model/spec.ts';
import { isSafePodProxyPath } from '../../base/util/pod-path.ts';
import type { Json, Ms } from '../../base/util/units.ts';
import { CHECK_KEYS } from '../inputs/config-file-shape.ts';
import { hasMisspeltKey, reportUnknownKeys } from '../reader/entry-keys.ts';
import { type ConfigReader, getScalarField, getValidInput } from '../reader/fields.ts';
import { MS_PER_MINUTE, MS_PER_SECOND, parseDurationInput } from '../text/durations.ts';
import { isPortNumberOrName } from '../text/names.ts';
import { findMapEntry, type MapTree, type ScalarTree, type SourcePosition } from '../text/tree.ts';
import { quoteUserValue } from '../text/words.ts';
import { parseJobManifest, readJobManifestText } from './job-manifest.ts';

const DEFAULT_TEST_TIMEOUT_MS: Ms = 10 * MS_PER_MINUTE;
/** A workflow or Job check may run for at most 6 hours, the job time limit on GitHub-hosted runners. */
const MAX_TEST_TIMEOUT_MS: Ms = 360 * MS_PER_MINUTE;

/** Reads the entries of `checks` that run a GitHub workflow to test the canary. */
const readWorkflowChecks = (trees: readonly MapTree[], reader: ConfigReader): readonly WorkflowCheck[] =>
  readWorkflowOrJobChecks(trees, reader, {
    key: 'workflow',
    title: 'Workflow',
    minTimeoutMs: MS_PER_MINUTE,
    resolveFile: readWorkflowFileName,
  });

interface TestKind {
  readonly key: string;
  /** The name of this kind of check, capitalised to start an error message. */
  readonly title: string;
  readonly minTimeoutMs: Ms;
  readonly resolveFile: (text: string, place: SourcePosition, reader: ConfigReader) => string;
}

/** Reads the fields that workflow checks and Job checks have in common: the file, `within` and `at`. */
const readWorkflowOrJobChecks = (
  trees: readonly MapTree[],
  reader: ConfigReader,
  kind: TestKind,
): readonly WorkflowCheck[] => {
  const seenFiles = new Set<string>();
  return trees.map((tree) => {
    const getScalar = (key: string): ScalarTree | null => getScalarField(reader, tree, key);
    const fileNode = getScalar(kind.key);
    const file = fileNode === null ? '' : kind.resolveFile(fileNode.text.trim(), fileNode.place, reader);
    if (fileNode !== null && seenFiles.has(file))
      reader.report(fileNode.place, `${kind.title} ${quoteUserValue(file)} is listed twice. Remove one entry`);
    seenFiles.add(file);
    return {
      file,
      timeoutMs:
        readCheckTimeout(getScalar('within'), kind.minTimeoutMs, MAX_TEST_TIMEOUT_MS, reader) ??
        DEFAULT_TEST_TIMEOUT_MS,
      trigger: getScalar('at') === null ? 'weights' : 'start',
    };
  });
};

const readWorkflowFileName = (text: string, place: SourcePosition, { report }: ConfigReader): string => {
  if (!/^[^/\\\p{C}]{1,200}\.ya?ml$/u.test(text))
    report(
      place,
      `${quoteUserValue(text)} is not the name of a file in \`.github/workflows\`. Use only the name, such as \`smoke-test.yml\``,
    );
  return text;
};

const DEFAULT_HTTP_TIMEOUT_MS: Ms = 5 * MS_PER_SECOND;
const MAX_HTTP_TIMEOUT_MS: Ms = 30 * MS_PER_SECOND;
export const MAX_CHECKS = 20;
const MAX_BODY_LENGTH = 500;

const CHECK_KINDS = ['path', 'workflow', 'job'] as const;
type CheckKind = (typeof CHECK_KINDS)[number];

/**
 * The optional keys of an entry in `checks`, by the kind of check that accepts them. Keys that every kind accepts are
 * not listed.
 */
const KEYS_BY_CHECK_KIND: Readonly<Record<CheckKind, readonly string[]>> = {
  path: ['status', 'body', 'port'],
  workflow: ['at'],
  job: ['at'],
};

/** Parses the `checks` input into the HTTP requests, workflows and Jobs that test the canary. */
export const readChecksInput = (reader: ConfigReader): Pick<Spec, 'smokeTests' | 'workflows' | 'jobChecks'> => {
  const tree = getValidInput(reader, 'checks');
  if (tree?.kind !== 'list') return { smokeTests: [] };
  if (tree.items.length > MAX_CHECKS)
    reader.report(tree.place, `Too many checks (${tree.items.length}). The maximum is ${MAX_CHECKS}`);
  const checks = tree.items.filter((item) => item.kind === 'map');
  for (const check of checks) reportInvalidCheckKeys(check, reader);
  const selectChecksOfKind = (kind: CheckKind): readonly MapTree[] =>
    checks.filter((check) => (listKindKeysInCheckEntry(check).at(-1) ?? 'path') === kind);
  const workflows = readWorkflowChecks(selectChecksOfKind('workflow'), reader);
  const jobChecks = readJobChecks(selectChecksOfKind('job'), reader);
  const smokeTests = selectChecksOfKind('path').map((check) => readHttpCheck(check, reader));
  return { smokeTests, ...(workflows.length > 0 && { workflows }), ...(jobChecks.length > 0 && { jobChecks }) };
};

const listKindKeysInCheckEntry = (tree: MapTree): readonly CheckKind[] =>
  CHECK_KINDS.filter((kind) => findMapEntry(tree, kind) !== null);

const reportInvalidCheckKeys = (tree: MapTree, { report }: ConfigReader): void => {
  reportUnknownKeys(tree, CHECK_KEYS, report);
  const presentKinds = listKindKeysInCheckEntry(tree);
  const checkKind = presentKinds.at(-1) ?? 'path';
  if (presentKinds.length === 0 && !hasMisspeltKey(tree, CHECK_KINDS, CHECK_KEYS))
    report(tree.place, 'A check needs `path`, `workflow` or `job`, as in `{ path: /healthz, status: 200 }`');
  if (presentKinds.length > 1)
    report(tree.place, `${presentKinds.map(quoteUserValue).join(' and ')} cannot be combined. Use one per check`);
  for (const { key, place } of tree.entries) {
    const acceptingKinds = CHECK_KINDS.filter((kind) => KEYS_BY_CHECK_KIND[kind].includes(key));
    if (acceptingKinds.length > 0 && !acceptingKinds.includes(checkKind))
      report(
        place,
        `\`${key}\` is only valid with ${acceptingKinds.map(quoteUserValue).join(' or ')}. This check has \`${checkKind}\``,
      );
  }
};

const readHttpCheck = (tree: MapTree, reader: ConfigReader): SmokeCheck => {
  const getScalar = (key: string): ScalarTree | null => getScalarField(reader, tree, key);

  const path = getScalar('path');
  const body = getScalar('body');
  if (body !== null && (body.text === '' || body.text.length > MAX_BODY_LENGTH))
    reader.report(body.place, `\`body\` must be 1 to ${MAX_BODY_LENGTH} characters long`);
  return {
    path: path === null ? '/' : readHttpCheckPath(path.text.trim(), path.place, reader),
    ...readPortAndScheme(getScalar('port'), reader),
    expectedStatus: readExpectedStatusCode(getScalar('status'), reader),
    expectedBodyText: body?.text ?? null,
    timeoutMs:
      readCheckTimeout(getScalar('within'), MS_PER_SECOND, MAX_HTTP_TIMEOUT_MS, reader) ?? DEFAULT_HTTP_TIMEOUT_MS,
  };
};

const readHttpCheckPath = (path: string, place: SourcePosition, { report }: ConfigReader): string => {
  if (!isSafePodProxyPath(path)) report(place, describeInvalidCheckPath(path));
  return path;
};

/** Only a plain word is quoted, because a URL or a curl command may hold credentials. */
const describeInvalidCheckPath = (path: string): string => {
  if (/^[\w./-]+\.ya?ml$/.test(path))
    return `${quoteUserValue(path)} is not an HTTP path. Name the file with \`workflow:\` or \`job:\``;
  if (/^[\w-]+$/.test(path))
    return `${quoteUserValue(path)} is not an HTTP path. Did you mean ${quoteUserValue(`/${path}`)}?`;
  return 'The check is not an HTTP path. Write `/healthz` or `{ path: /healthz, port: 8080 }`, without a method or host';
};

/**
 * Reads a port number or name, such as `8080` or `http`. It may have a scheme prefix as in kubectl, such as
 * `https:8443`.
 */
export const readPortAndScheme = (
  node: ScalarTree | null,
  { report }: ConfigReader,
): Pick<SmokeCheck, 'port' | 'scheme'> => {
  if (node === null) return { port: null, scheme: null };
  const [, scheme, port = ''] = /^(?:(https?):)?(.*)$/s.exec(node.text.trim()) ?? [];
  if (!isPortNumberOrName(port))
    report(
      node.place,
      `${quoteUserValue(node.text)} is not a port number (1 to 65535) or a port name. For TLS, use the form \`https:8443\``,
    );
  return { port, scheme: scheme === 'https' || scheme === 'http' ? scheme : null };
};

export const readExpectedStatusCode = (node: ScalarTree | null, { report }: ConfigReader): number | null => {
  if (typeof node?.value !== 'number') return null;
  if (node.value > 599) report(node.place, `${quoteUserValue(node.text)} is not an HTTP status code (100 to 599)`);
  return node.value;
};

export const readCheckTimeout = (
  node: ScalarTree | null,
  minMs: Ms,
  maxMs: Ms,
  { report }: ConfigReader,
): Ms | null => {
  if (node === null) return null;
  const timeout = parseDurationInput(node.text.trim(), minMs, maxMs);
  if (!timeout.ok) report(node.place, timeout.problem);
  return timeout.ok ? timeout.value : null;
};

const MIN_JOB_TIMEOUT_MS: Ms = 5_000;

/** Reads the entries of `checks` that run a Kubernetes Job to test the canary, and loads each Job's manifest. */
const readJobChecks = (trees: readonly MapTree[], reader: ConfigReader): readonly JobCheck[] => {
  const manifests = new Map<string, Json>();
  const loadJobFile = (path: string, place: SourcePosition): string => {
    const relativePath = path.replace(/^(?:\.\/)+/, '');
    const file = relativePath.includes('/') ? relativePath : `./${relativePath}`;
    const text = manifests.has(file) ? null : readJobManifestText(path, place, reader);
    manifests.set(file, text === null ? null : parseJobManifest(path, text, reader));
    return file;
  };
  const tests = readWorkflowOrJobChecks(trees, reader, {
    key: 'job',
    title: 'Job',
    minTimeoutMs: MIN_JOB_TIMEOUT_MS,
    resolveFile: loadJobFile,
  });
  return tests.map((test) => ({ ...test, manifest: manifests.get(test.file) ?? null }));
};
