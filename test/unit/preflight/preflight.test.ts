import { describe, expect, test } from 'vitest';
import type { Spec } from '../../../src/base/model/spec.ts';
import type { TrafficRouter } from '../../../src/base/ports/traffic-router.ts';
import type { RequestedVersion } from '../../../src/base/ports/workload.ts';
import { runPreflight } from '../../../src/preflight/preflight.ts';
import { createFakeCluster } from '../../fakes/cluster.ts';
import { buildTestSpec } from '../../fakes/spec.ts';
import { buildServiceSelectingApp, buildSplitRoute, mockSplitRouter } from '../core/rollout/reconciler/adapters.ts';
import { buildPreflightInput, healthyWorkload, stringContainingInOrder } from './input.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');

const SPEC = buildTestSpec({
  steps: [{ weight: 500, intervalMs: 60_000, needsApproval: false }],
  timeoutMs: 3_600_000,
});

/** Runs the pre-flight checks against a healthy cluster. Only the arguments can introduce a problem. */
const runPreflightWithSpec = (
  spec: Partial<Spec>,
  credentialsExpireAt: number | null,
  requestedVersions: RequestedVersion[] = [],
  trafficRouter: TrafficRouter = mockSplitRouter,
) => {
  const cluster = createFakeCluster({
    objects: [buildSplitRoute(0, {}), buildServiceSelectingApp('checkout', 'checkout')],
  });
  return runPreflight(
    buildPreflightInput(
      { ...cluster, credentialsExpireAt: () => credentialsExpireAt },
      {
        spec: { ...SPEC, ...spec },
        routers: [trafficRouter],
        workload: {
          ...healthyWorkload,
          resolve: (cache, request) => {
            requestedVersions.push(request.newVersion);
            return healthyWorkload.resolve(cache, request);
          },
        },
        now: NOW,
      },
    ),
  );
};

const listSeveritiesAndCodes = (result: Awaited<ReturnType<typeof runPreflight>>) =>
  result.kind === 'unchanged' ? [] : result.findings.map(({ severity, code }) => `${severity} ${code}`);

const listFindingMessages = (result: Awaited<ReturnType<typeof runPreflight>>) =>
  result.kind === 'unchanged' ? [] : result.findings.map(({ message }) => message);

describe('runPreflight', () => {
  test('rejects credentials that expire before the rollout could finish', async () => {
    const result = await runPreflightWithSpec({}, NOW + 60_000);

    expect(result.kind).toBe('rejected');
    expect(listSeveritiesAndCodes(result)).toContain('error credentials-expire');
  });

  test('warns about credentials that may expire before the rollout finishes', async () => {
    const result = await runPreflightWithSpec({}, NOW + 1_800_000);

    expect(listSeveritiesAndCodes(result)).toContain('warning credentials-expire');
    expect(listSeveritiesAndCodes(result).filter((code) => code.startsWith('error cred'))).toEqual([]);
  });

  test('reports no expiry for credentials that renew themselves', async () => {
    expect(
      listSeveritiesAndCodes(await runPreflightWithSpec({}, null)).filter((code) =>
        code.endsWith('credentials-expire'),
      ),
    ).toEqual([]);
  });

  test('requests the given images for `run`, and the previous version for `rollback`', async () => {
    const requestedVersions: RequestedVersion[] = [];

    await runPreflightWithSpec({}, null, requestedVersions);
    await runPreflightWithSpec({ command: 'rollback', images: [] }, null, requestedVersions);

    expect(requestedVersions).toEqual([{ kind: 'images', images: SPEC.images }, { kind: 'previous' }]);
  });

  test("rounds weights to the route controller's granularity unless allowed, and reports both cases", async () => {
    const findWholePercentLimit = () => ({
      granularity: 100,
      explanation: 'old ones read 50%',
      advice: 'whole ones',
      allowEntry: 'tenths',
    });
    const steps = [50, 500].map((weight) => ({ weight, intervalMs: 60_000, needsApproval: false }));
    const clusterOptions = { ...SPEC.clusterOptions, allow: ['tenths'] };
    const listStepWeights = (result: Awaited<ReturnType<typeof runPreflightWithSpec>>) =>
      result.kind === 'ready'
        ? result.plan.steps.map(({ configuredWeight, weight }) => [configuredWeight, weight])
        : result.kind;

    const rounded = await runPreflightWithSpec({ steps }, null, [], {
      ...mockSplitRouter,
      findGranularityLimit: findWholePercentLimit,
    });
    const allowed = await runPreflightWithSpec({ steps, clusterOptions }, null, [], {
      ...mockSplitRouter,
      findGranularityLimit: findWholePercentLimit,
    });

    expect(listStepWeights(rounded)).toEqual([
      [50, 100],
      [500, 500],
    ]);
    expect(listStepWeights(allowed)).toEqual([
      [50, 50],
      [500, 500],
    ]);
    expect(listFindingMessages(rounded)).toContainEqual(stringContainingInOrder('0.5%', '1%', 'old ones read 50%'));
    expect(listFindingMessages(allowed)).toContainEqual(
      stringContainingInOrder('0.5%', 'old ones read 50%', '`allow: tenths`'),
    );
  });
});
