// Plays the rows of the verdict matrix. test/README.md describes it.
import { describe, expect, test } from 'vitest';
import { listWorkloadImages } from '../../audit/cluster-state.ts';
import { NEW_IMAGE, runQuickStartRelease, runWithUserTraffic } from '../../sandbox/app/release.ts';
import type { Sandbox } from '../../sandbox/index.ts';
import { STORE_KINDS, type StoreKind } from '../../sandbox/prometheus/stores.ts';
import { AWS_KEYS } from '../../sandbox/stores/usages.ts';
import { waitMs } from '../harness/lifecycle.ts';
import { STABLE_IMAGE } from '../harness/shop.ts';
import { buildDeployedApp, buildScenario, chooseConditions, MATRIX_SEED } from './app.ts';
import { type Fault, listFaults, listSeriesWithoutFault, type Row } from './row.ts';
import { listExtraRbacRules, startSources } from './sources.ts';

const HOUR_MS = 3_600_000;

const PROMOTED = { status: 'promoted', reasonCode: 'completed', stableImages: [STABLE_IMAGE, NEW_IMAGE] };
const STOPPED_BY_ANALYSIS = { status: 'rolled-back', reasonCode: 'metric-failed', stableImages: [STABLE_IMAGE] };

/** Lists the images that stable's Deployment has had, in order. */
const listStableImages = ({ recorder }: Sandbox): readonly string[] =>
  recorder
    .read()
    .objects.filter(({ object }) => object.kind === 'Deployment' && object.metadata.name === 'checkout')
    .flatMap(({ object }) => listWorkloadImages(object))
    .filter((image, index, images) => image !== images[index - 1]);

/** Releases a version with the fault, or an equal version if it is null. */
export const expectRightVerdict = async (row: Row, fault: Fault | null, store?: StoreKind): Promise<void> => {
  // Scrapes and buckets then have the same offsets, whichever tests ran before.
  await waitMs(HOUR_MS - (Date.now() % HOUR_MS));
  const scenario = { ...buildScenario(row, fault), extraRbacRules: listExtraRbacRules(row), prometheus: { store } };
  const deployed = buildDeployedApp(row, scenario);
  const options = { seed: chooseConditions(row).seed, namespaces: ['shop', 'traefik'] };
  await runWithUserTraffic(scenario, deployed, options, async (sandbox, app) => {
    if (listFaults(row).includes('outcomes')) sandbox.skipAuditCheck('counts', 'the failures are not HTTP responses');
    const inputs = {
      // An empty input gets the action's default.
      ...{ weights: '', interval: '', route: deployed.route.replace('/shop/', '/') },
      image: fault === 'logs' ? `${NEW_IMAGE}-noisy` : NEW_IMAGE,
      ...(await startSources(sandbox, app, row, fault)),
      ...(await row.discoverInputs?.(sandbox)),
    };
    const { run } = await runQuickStartRelease(sandbox, app, scenario, inputs, { env: AWS_KEYS });

    const { status, reason, 'reason-code': reasonCode } = run.outputs;
    const log = process.env['VERDICTS_LOG'] === '1' ? run.stdout : '';
    expect(
      { status, reasonCode, stableImages: listStableImages(sandbox) },
      `${status} (${reasonCode}): ${reason}\nVERDICTS_SEED=${MATRIX_SEED}\n${row.inputs.metrics}\n${log}`,
    ).toEqual(fault === null ? PROMOTED : STOPPED_BY_ANALYSIS);
  });
};

/** Rows have two or three releases each, so this stride takes equal and bad versions alike. */
const SAMPLE_STRIDE = 7;
/** The other stores repeat the rows, and so get a smaller sample. */
const STORE_SAMPLE_STRIDE = 29;

const isSampled = (row: Row, index: number, store?: StoreKind): boolean => {
  if (process.env['FULL'] === '1') return true;
  if (store !== undefined) return (index + MATRIX_SEED + STORE_KINDS.indexOf(store)) % STORE_SAMPLE_STRIDE === 0;
  return row.name.startsWith('README.md') || (index + MATRIX_SEED) % SAMPLE_STRIDE === 0;
};

/** Plays the rows on a plain Prometheus, or behind `store`. */
export const testRows = (rows: readonly Row[], store?: StoreKind): void => {
  test('every metric reads a series that row.ts has a bad version for', () => {
    expect(rows.length).toBeGreaterThan(0);
    expect(rows.flatMap(listSeriesWithoutFault)).toEqual([]);
  });

  const releases = rows.flatMap((row) => [null, ...listFaults(row)].map((fault) => ({ row, fault })));
  const sample = releases.filter(({ row }, index) => isSampled(row, index, store));
  describe(`${sample.length} of ${releases.length} releases`, () => {
    for (const { row, fault } of sample) {
      const { scrapeSeconds, errorRate } = chooseConditions(row);
      const outcome = fault === null ? 'promotes an equal version' : `stops a version with the fault "${fault}"`;
      const title = `${row.name} (${scrapeSeconds}s scrapes, ${100 * errorRate}% errors) ${outcome}`;
      test(title, () => expectRightVerdict(row, fault, store));
    }
  });
};
