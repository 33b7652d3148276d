import { type ActionRun, type Inputs, tailOf } from '../harness/action.ts';
import { type AuditEvent, auditOf } from '../harness/audit.ts';
import {
  type Case,
  claimNoneLost,
  claimPromoted,
  claimRestored,
  claimShares,
  claimStatus,
  openCase,
  runAction,
  runWatched,
} from '../harness/case.ts';
import type { Held } from '../harness/journal.ts';
import { listAt, numberAt, textAt } from '../harness/json.ts';
import { deployment, httpRoute, imageOf, service } from '../harness/objects.ts';
import { grant, rightsIn } from '../harness/roles.ts';
import { type Context, HTTP_METRICS, releaseInputs } from '../harness/shop.ts';
import type { Suite } from '../harness/suite.ts';
import { claimByTraefik, presetMetrics } from './presets.ts';

const WEIGHTS = [5, 20, 50] as const;
/** The budget for API requests during a step, from docs/decisions/rollout.md. */
const MAX_API_REQUESTS_PER_MINUTE = 60;

/** Returns the shop with a ServiceAccount that has only the Role that `plan` prints. */
const grantPlannedRole = async (context: Context, { shop }: Case, inputs: Inputs): Promise<Case['shop']> => {
  const plan = await runAction(context, { ...inputs, command: 'plan' });
  const permissions = rightsIn(plan.summary);
  if (permissions.length === 0) throw new Error(`plan prints no Role: ${tailOf(plan)}`);
  const kubeconfig = await grant(context, shop.namespace, 'least', permissions);
  return { ...shop, kubeconfig, user: `system:serviceaccount:${shop.namespace}:least` };
};

/**
 * Counts API requests only while a weight is held, from a second after its write until the step's verdict. Later
 * requests prepare the next step.
 */
const computeApiRequestsPerMinute = (
  events: readonly AuditEvent[],
  held: readonly Held[],
  { result }: ActionRun,
): number => {
  const spans = listAt(result, 'steps').map((step) => {
    const from = held.find(({ weight }) => Math.abs(weight - numberAt(step, 'weight') / 100) < 0.0005)?.from ?? 0;
    return { from: from + 1000, to: Date.parse(textAt(step, 'endedAt')) };
  });
  const eventsInSteps = events.filter(({ at }) => spans.some(({ from, to }) => at >= from && at < to));
  return Math.round((eventsInSteps.length * 60_000) / spans.reduce((sum, { from, to }) => sum + to - from, 0));
};

/** Asserts that no RBAC permission was missing, and that the steps stayed within the API request budget. */
const expectApiRequestsWithinBudget = (
  { claims, stack }: Context,
  user: string,
  held: readonly Held[],
  run: ActionRun,
): void => {
  const events = auditOf(stack.auditLog, user);
  const forbiddenRequests = events.filter(({ status }) => status === 403).map(({ verb, uri }) => `${verb} ${uri}`);
  claims.claim(
    'the Role that plan printed is enough',
    forbiddenRequests.length === 0 && events.length > 0,
    forbiddenRequests,
  );
  const rate = computeApiRequestsPerMinute(events, held, run);
  claims.claim(
    `at most ${MAX_API_REQUESTS_PER_MINUTE} API requests a minute in a step`,
    rate <= MAX_API_REQUESTS_PER_MINUTE,
    rate,
  );
};

const runGoodRelease = async (context: Context, namespace: string): Promise<void> => {
  const route = httpRoute(namespace, 'checkout', [{ backendRefs: [{ name: 'checkout', port: 80 }] }]);
  const objects = [deployment({ namespace, name: 'checkout', version: '1.0' }), service(namespace, 'checkout'), route];
  const image = imageOf('checkout', '2.0');

  const opened = await openCase(context, { namespace, objects, rps: 200 });
  const inputs = {
    ...releaseInputs(opened.shop, image, 'checkout'),
    metrics: `${HTTP_METRICS}${presetMetrics('traefik')}`,
    weights: WEIGHTS.join(', '),
    route: 'httproute/checkout',
  };
  const shop = await grantPlannedRole(context, opened, inputs);
  const inputsWithRole = { ...inputs, kubeconfig: shop.kubeconfig };
  const { run, held } = await runWatched(context, shop, inputsWithRole, route, 'checkout-canary');
  const report = await opened.traffic.end();

  claimStatus(context, run, 'promoted', 'completed', 0);
  const finalWeight = run.outputs['final-weight'];
  const steps = listAt(run.result, 'steps').map((step) => numberAt(step, 'weight'));
  context.claims.claim('the outputs tell it', finalWeight === '100' && steps.join() === WEIGHTS.join(), {
    final: finalWeight,
    steps,
  });
  claimNoneLost(context, report);
  claimShares(
    context,
    held,
    opened.traffic.answers,
    '2.0',
    WEIGHTS.map((weight) => weight / 100),
  );
  expectApiRequestsWithinBudget(context, shop.user, held, run);
  claimByTraefik(context, run, opened.traffic.answers);
  await claimPromoted(context, opened, 'checkout', image);
  await claimRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

export const good: Suite = {
  name: 'good',
  title: 'a good release under 200 requests a second loses nothing, needs no more than it says, and leaves nothing',
  alone: false,
  releases: 2,
  run: async (context) => {
    for (let attempt = 1; attempt <= (context.full ? 5 : 1); attempt += 1)
      await runGoodRelease(context, `good-${attempt}`);
  },
};
