import { refText } from '../../kube/objects/objects.ts';
import type { Verification } from '../../rollout/model/traffic.ts';
import { type Fields, fieldsOf, listOf, textOf } from '../../util/shape.ts';
import type { Route } from '../base/weighted/dialect.ts';

/** `observedGeneration` is a number for Kubernetes, and a 64-bit one, which is a string, in Istio's JSON. */
const observedIn = (status: Fields): number => Number(status['observedGeneration'] ?? Number.NaN);

/**
 * What istiod's analysis says of this very generation, by code. It is off by default, writes nothing about what is in order,
 * and is a moment behind. https://istio.io/latest/docs/reference/config/analysis/
 */
export const analysisErrors = ({ object }: Pick<Route, 'object'>): readonly string[] => {
  const status = fieldsOf(object['status']);
  if (observedIn(status) !== object.metadata.generation) return [];
  const codes = listOf(status['validationMessages']).flatMap((message) => {
    const { type, level } = fieldsOf(message);
    const code = textOf(fieldsOf(type)['code']);
    return code !== null && /^IST\d{4}$/.test(code) && textOf(level)?.toUpperCase() === 'ERROR' ? [code] : [];
  });
  return [...new Set(codes)];
};

/** The schema of the object is wrong: istiod does not use it (SchemaValidationError). */
export const UNUSABLE = 'IST0106';

/**
 * Only what makes istiod drop the object is a no. IST0101, a host that is not known, may be about another rule, and is said
 * of the canary's Service too until istiod has seen it.
 */
export const analysis = (route: Route): Verification | null =>
  analysisErrors(route).includes(UNUSABLE)
    ? {
        kind: 'refused',
        code: 'route-not-accepted',
        reason: `istiod does not accept ${refText(route.ref)}: ${UNUSABLE}`,
      }
    : null;
