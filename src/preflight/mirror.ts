import { type Finding, finding } from '../findings/finding.ts';
import type { TrafficRouter } from '../ports/traffic-router.ts';
import type { Target } from '../rollout/model/plan.ts';
import type { Spec } from '../rollout/model/spec.ts';
import { formatWeight } from '../util/format.ts';

type Resolved = Omit<Target, 'router' | 'routes'>;

const WHERE = 'mirror';

/** Copies of requests for the canary before its first user, as this router can send them. */
export const mirrorFor = (
  target: Resolved,
  { mirror }: Pick<Spec, 'mirror'>,
  router: TrafficRouter,
  routers: readonly TrafficRouter[],
): { readonly target: Resolved; readonly findings: readonly Finding[] } => {
  if (mirror === undefined) return { target, findings: [] };
  if (!router.abilities.mirror) {
    const can = routers.filter(({ abilities }) => abilities.mirror).map(({ name }) => `\`${name}\``);
    return {
      target,
      findings: [
        finding(
          'mirror-unsupported',
          WHERE,
          `\`${router.name}\` cannot send copies of a share of the requests`,
          `leave \`mirror\` out; these can: ${can.join(', ')}`,
        ),
      ],
    };
  }
  const twice = finding(
    'mirror-repeated-requests',
    WHERE,
    `the new version would get copies of ${formatWeight(mirror)} of the requests, orders and payments too, and do what they ask for a second time`,
    'allow it only if every request may come twice, or the new version writes to a place of its own',
    { allow: 'repeated-requests' },
  );
  return { target: { ...target, mirrors: true }, findings: [twice] };
};
