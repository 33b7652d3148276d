// `canary-replicas` and `min-canary-replicas`: the canary's size apart from its weight.
import { atInput } from '../../findings/position.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { countOf } from '../metrics/analysis.ts';
import { type Reading, releasedKind } from '../text/fields.ts';

export const readCanarySize = (reading: Reading, splitBy: 'router' | 'replicas'): Pick<Spec, 'canarySize'> => {
  const [fixed, minimum] = [countOf(reading, 'canary-replicas', 0), countOf(reading, 'min-canary-replicas', 0)];
  if (fixed === 0 && minimum === 0) return {};
  const name = fixed > 0 ? 'canary-replicas' : 'min-canary-replicas';
  const refuse = (message: string): void =>
    reading.report(reading.given(name)?.tree.place ?? atInput(name), message, 'conflicting-inputs');
  if (fixed > 0 && minimum > 0) refuse('`canary-replicas` and `min-canary-replicas` cannot be combined. Remove one');
  if (splitBy === 'replicas')
    refuse(
      `With \`route: replicas\`, the weight sets the number of canary pods. Remove \`${name}\`, or change \`weights\``,
    );
  const other = releasedKind(reading);
  if (other?.workload !== undefined) refuse(`A ${other.title} scales its revisions itself. Remove \`${name}\``);
  return { canarySize: { replicas: Math.max(fixed, minimum), isFixed: fixed > 0 } };
};
