import type { CrashPoint, ProxiedWrite } from './crash-proxy.ts';

/** A point in a rollout at which its process is killed. */
export interface CrashSite {
  /** For example `good · progressing/shift to 40 %: PATCH httproutes/checkout (before)`. */
  readonly name: string;
  readonly scenario: string;
  /** True if the saved stage is past the point of no return. Null if that is unknown, as during `promoting/commit`. */
  readonly isPastPointOfNoReturn: boolean | null;
  readonly crash: CrashPoint;
}

const isStateWrite = ({ request }: ProxiedWrite): boolean =>
  request.includes('configmaps/') && request.startsWith('PATCH');

/** Matches the stages in which a rollout only waits, and changes no object. */
const WAITING_STAGE = /\/(settle|bake|stable-ready|drain)\b/;

/** Matches the stages from which a killed rollout is returned to stable. */
const REVERSIBLE_STAGE =
  /^(before any state|preparing|progressing|rolling-back)|^promoting\/(capacity|all-traffic|full-load)/;

/**
 * Returns null during `promoting/commit`, because rollback may be unavailable from its first request, which removes a
 * rollback annotation.
 */
const isPastPointOfNoReturn = ({ stage }: Pick<ProxiedWrite, 'stage'>): boolean | null => {
  if (REVERSIBLE_STAGE.test(stage)) return false;
  return stage === 'promoting/commit' ? null : true;
};

/**
 * The route restore is sent once or twice, depending on the requests in flight, so later writes are counted within
 * their stage. Each later stage is saved before its writes are sent.
 */
const STAGE_AFTER_ROUTE_RESTORE = /^rolling-back\/(?!way-back)/;

/**
 * Matches the same write in another run of the scenario. State writes may come at other times, but all other writes
 * keep their order.
 */
const isSameWriteAs = (write: ProxiedWrite) => (candidate: ProxiedWrite) => {
  if (candidate.request !== write.request) return false;
  if (!STAGE_AFTER_ROUTE_RESTORE.test(write.stage)) return candidate.nth === write.nth;
  return candidate.stage === write.stage && candidate.nthInStage === write.nthInStage;
};

const buildCrashSite = (scenario: string, write: ProxiedWrite, when: CrashPoint['when']): CrashSite => {
  // State writes can happen at any time, so they are matched by their stage.
  const isAt = isStateWrite(write)
    ? (candidate: ProxiedWrite): boolean => isStateWrite(candidate) && candidate.stage === write.stage
    : isSameWriteAs(write);
  const description = when === 'later' ? 'while waiting' : `${write.request} (${when})`;
  const name = `${scenario} · ${write.stage}: ${description}`;
  return { name, scenario, isPastPointOfNoReturn: isPastPointOfNoReturn(write), crash: { isAt, when } };
};

/**
 * Derives every state that a killed process can leave behind from the writes of a complete run. The sites are after
 * each write (its response is lost), before the first write of each stage, and inside each waiting stage.
 *
 * No state is saved between two writes of a stage, so a crash after one equals a crash before the next.
 */
export const listCrashSites = (scenario: string, writes: readonly ProxiedWrite[]): readonly CrashSite[] =>
  writes.flatMap((write, index) => {
    const earlierWrites = writes.slice(0, index);
    if (isStateWrite(write)) {
      const isFirst = WAITING_STAGE.test(write.stage) && !earlierWrites.some(({ stage }) => stage === write.stage);
      return isFirst ? [buildCrashSite(scenario, write, 'later')] : [];
    }
    const isFirstWriteOfStage = !earlierWrites.some(
      (candidate) => !isStateWrite(candidate) && candidate.stage === write.stage,
    );
    const after = buildCrashSite(scenario, write, 'after');
    return isFirstWriteOfStage ? [buildCrashSite(scenario, write, 'before'), after] : [after];
  });

/** Builds a crash site from a write's index, for when no complete run was recorded. */
export const buildCrashSiteByIndex = (scenario: string, index: number, when: 'before' | 'after'): CrashSite => ({
  name: `${scenario} · write ${index + 1} (${when})`,
  scenario,
  isPastPointOfNoReturn: null,
  crash: { isAt: (write) => write.index === index, when },
});

/** Builds a crash site at a stage's first write, not counting state writes. */
export const buildCrashSiteByStage = (
  scenario: string,
  stage: string,
  when: 'before' | 'after' = 'before',
): CrashSite => ({
  name: `${scenario} · ${stage}`,
  scenario,
  isPastPointOfNoReturn: isPastPointOfNoReturn({ stage }),
  crash: { isAt: (write) => !isStateWrite(write) && write.stage.startsWith(stage), when },
});

/** Fills in a crash site's name and `isPastPointOfNoReturn` from the write at which the run was actually killed. */
export const resolveCrashSite = (site: CrashSite, write: ProxiedWrite): CrashSite => {
  const actual = buildCrashSite(site.scenario, write, site.crash.when);
  return { ...site, name: actual.name, isPastPointOfNoReturn: actual.isPastPointOfNoReturn };
};
