import { describe, expect, test } from 'vitest';
import type { Spec } from '../../../src/model/spec.ts';
import type { TrafficRouter } from '../../../src/ports/traffic-router.ts';
import type { RequestedVersion } from '../../../src/ports/workload.ts';
import { runPreflight } from '../../../src/preflight/preflight.ts';
import { fakeCluster } from '../../fakes/cluster.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aRoute, aService, router } from '../rollout/reconciler/adapters.ts';
import { anInput, healthy, naming } from './input.ts';

const NOW = Date.parse('2026-03-01T10:00:00Z');

const SPEC = aSpec({
  steps: [{ weight: 500, intervalMs: 60_000, approval: false }],
  timeoutMs: 3_600_000,
});

/** Everything is well but for what the arguments say. */
const checked = (
  spec: Partial<Spec>,
  endsAt: number | null,
  asked: RequestedVersion[] = [],
  by: TrafficRouter = router,
) => {
  const cluster = fakeCluster({ objects: [aRoute(0, {}), aService('checkout', 'checkout')] });
  return runPreflight(
    anInput(
      { ...cluster, credentialsExpireAt: () => endsAt },
      {
        spec: { ...SPEC, ...spec },
        routers: [by],
        workload: {
          ...healthy,
          resolve: (seen, request) => {
            asked.push(request.version);
            return healthy.resolve(seen, request);
          },
        },
        now: NOW,
      },
    ),
  );
};

const codes = (result: Awaited<ReturnType<typeof runPreflight>>) =>
  result.kind === 'unchanged' ? [] : result.findings.map(({ severity, code }) => `${severity} ${code}`);

const messages = (result: Awaited<ReturnType<typeof runPreflight>>) =>
  result.kind === 'unchanged' ? [] : result.findings.map(({ message }) => message);

describe('the checks before the first write', () => {
  test('refuse credentials that end before the rollout could', async () => {
    const result = await checked({}, NOW + 60_000);

    expect(result.kind).toBe('rejected');
    expect(codes(result)).toContain('error credentials-expire');
  });

  test('warn of credentials that may end before it', async () => {
    const result = await checked({}, NOW + 1_800_000);

    expect(codes(result)).toContain('warning credentials-expire');
    expect(codes(result).filter((code) => code.startsWith('error cred'))).toEqual([]);
  });

  test('have nothing to say of credentials that renew themselves', async () => {
    expect(codes(await checked({}, null)).filter((code) => code.endsWith('credentials-expire'))).toEqual([]);
  });

  test('ask for the images of a run, and for the version before of a rollback', async () => {
    const asked: RequestedVersion[] = [];

    await checked({}, null, asked);
    await checked({ command: 'rollback', images: [] }, null, asked);

    expect(asked).toEqual([{ kind: 'images', images: SPEC.images }, { kind: 'previous' }]);
  });

  test('plan no finer weights than the controller of the route is known to read, and say so', async () => {
    const coarser = () => ({ granularity: 100, why: 'old ones read 50%', advice: 'whole ones', allow: 'tenths' });
    const steps = [50, 500].map((weight) => ({ weight, intervalMs: 60_000, approval: false }));
    const surroundings = { ...SPEC.surroundings, allow: ['tenths'] };
    const weights = (result: Awaited<ReturnType<typeof checked>>) =>
      result.kind === 'ready' ? result.plan.steps.map(({ asked, weight }) => [asked, weight]) : result.kind;

    const careful = await checked({ steps }, null, [], { ...router, findGranularityLimit: coarser });
    const allowed = await checked({ steps, surroundings }, null, [], { ...router, findGranularityLimit: coarser });

    expect(weights(careful)).toEqual([
      [50, 100],
      [500, 500],
    ]);
    expect(weights(allowed)).toEqual([
      [50, 50],
      [500, 500],
    ]);
    expect(messages(careful)).toContainEqual(naming('0.5%', '1%', 'old ones read 50%'));
    expect(messages(allowed)).toContainEqual(naming('0.5%', 'old ones read 50%', '`allow: tenths`'));
  });
});
