// Collects the runs that a suite starts, wherever it starts them, so that they can be audited afterwards.
import { AsyncLocalStorage } from 'node:async_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { AUDIT_CHECKS, type AuditCheck, auditRecord, type SkippedChecks, type SkipReason } from '../../audit/index.ts';
import type { RecordedRun, WorldRecord } from '../../audit/record.ts';
import type { SuiteAssertions } from './claims.ts';
import type { E2eGitHubMock } from './github.ts';
import { getStringAtPath } from './json.ts';
import type { RevisionMark, StackRecorder } from './recorder.ts';

/** A watch, or a proxy behind its route, is at most this late on a busy machine. */
const LAG_MS = 2_000;

export interface AuditedWorld {
  readonly recorder: StackRecorder;
  readonly github: E2eGitHubMock;
  readonly scrapeIntervalMs: number;
  /** The checks for which this world has no record. */
  readonly skipped?: SkippedChecks;
  /** Returns the API server's current resourceVersion. */
  readRevision(): Promise<number>;
}

interface NamespaceRuns {
  readonly runs: RecordedRun[];
  readonly marks: RevisionMark[];
  readonly skipped: SkippedChecks;
}

const currentSuite = new AsyncLocalStorage<{
  readonly world: AuditedWorld;
  readonly namespaces: Map<string, NamespaceRuns>;
}>();

const getNamespaceRuns = (namespace: string): NamespaceRuns => {
  const namespaces = currentSuite.getStore()?.namespaces;
  const entry = namespaces?.get(namespace) ?? { runs: [], marks: [], skipped: {} };
  namespaces?.set(namespace, entry);
  return entry;
};

/** Opts the case in this namespace out of one check. The reason says why the record cannot judge it. */
export const skipE2eAuditCheck = <Check extends AuditCheck>(
  namespace: string,
  check: Check,
  reason: SkipReason<Check>,
): void => {
  Object.assign(getNamespaceRuns(namespace).skipped, { [check]: reason });
};

/** Call this when a run starts. It returns the function to call when that run has ended. */
export const startRecordingRun = (): ((run: RecordedRun) => Promise<void>) => {
  const world = currentSuite.getStore()?.world;
  // The revision is unknown while a case keeps the API server down.
  const readRevision = async (): Promise<number> => (await world?.readRevision().catch(() => 0)) ?? 0;
  const revisionAtStart = readRevision();
  return async (run) => {
    const result: unknown = JSON.parse(run.outputs['result'] ?? 'null');
    const namespace = getStringAtPath(result, 'rollout', 'namespace') || (run.inputs['namespace'] ?? '');
    const { runs, marks } = getNamespaceRuns(namespace);
    runs.push(run);
    // A case that has killed a run may be measuring what happens next, and a killed run claims nothing.
    if (result === null) return;
    marks.push(
      { at: run.startedAt, revision: await revisionAtStart },
      { at: run.endedAt, revision: await readRevision() },
    );
  };
};

const hasOnlyPodMetrics = (runs: readonly RecordedRun[]): boolean => {
  const metrics = runs.map(({ inputs }) => inputs['metrics'] ?? '').join('\n');
  const names = [...metrics.matchAll(/\b(?:requests|preset)"?: *["']?(\w+)/g)].map(([, name]) => name);
  return (
    names.length > 0 && names.every((name) => name === 'http_requests_total' || name === 'grpc_server_handled_total')
  );
};

export interface SuiteAudit {
  /** Records every run that `suite` starts. */
  record(suite: () => Promise<void>): Promise<void>;
  /** Adds one assertion for each check. This blocks the process, so call it while no case is measuring anything. */
  check(): Promise<void>;
}

const auditNamespaces = async (
  world: AuditedWorld,
  claims: SuiteAssertions,
  namespaces: ReadonlyMap<string, NamespaceRuns>,
): Promise<void> => {
  const runCount = [...namespaces.values()].reduce((sum, { runs }) => sum + runs.length, 0);
  if (runCount === 0) return;

  const lastEnd = Math.max(...[...namespaces.values()].flatMap(({ runs }) => runs.map(({ endedAt }) => endedAt)));
  await sleep(Math.max(0, lastEnd + LAG_MS - Date.now()));
  const faults: { readonly check: AuditCheck; readonly text: string }[] = [];
  for (const [namespace, { runs, marks, skipped }] of namespaces) {
    const record: WorldRecord = {
      ...(await world.recorder.take(namespace, runs, marks)),
      runs,
      // All suites share GitHub, so a request belongs to the case whose namespace it names.
      published: world.github.requests
        .filter(({ body }) => body.includes(`${namespace}/`))
        .map(({ method, path, body }) => ({ where: `${method} ${path}`, text: body })),
      credentials: runs.flatMap(({ inputs }) => /"token": ?"([^"]+)"/.exec(inputs['kubeconfig'] ?? '')?.[1] ?? []),
      mayCountAtProxy: !hasOnlyPodMetrics(runs),
      scrapeIntervalMs: world.scrapeIntervalMs,
      lagMs: LAG_MS,
    };
    for (const { check, text } of auditRecord(record, { ...world.skipped, ...skipped }))
      faults.push({ check, text: `${namespace}, ${text}` });
  }
  for (const check of AUDIT_CHECKS.filter((name) => world.skipped?.[name] === undefined)) {
    const texts = faults.filter((fault) => fault.check === check).map(({ text }) => text);
    claims.claim(
      `audit of ${check}`,
      texts.length === 0,
      texts.length === 0 ? `${runCount} runs` : `${texts.length} faults`,
    );
    for (const text of texts) claims.print(`        ${text}`);
  }
};

export const createSuiteAudit = (world: AuditedWorld, claims: SuiteAssertions): SuiteAudit => {
  const namespaces = new Map<string, NamespaceRuns>();
  return {
    record: (suite) => currentSuite.run({ world, namespaces }, suite),
    check: () => auditNamespaces(world, claims, namespaces),
  };
};
