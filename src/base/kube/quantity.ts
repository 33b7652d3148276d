/**
 * The multiplier of each Kubernetes quantity suffix
 * (kubernetes.io/docs/reference/kubernetes-api/common-definitions/quantity).
 */
const MULTIPLIER_BY_SUFFIX: Readonly<Record<string, number>> = {
  '': 1,
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/**
 * Parses a Kubernetes quantity such as `100m`, `1.5Gi` or `1e3` into cores, bytes or a count. Returns null if the value
 * is not a quantity.
 */
export const parseResourceQuantity = (value: unknown): number | null => {
  if (typeof value === 'number') return Number.isFinite(value) ? value : null;
  if (typeof value !== 'string') return null;
  const [, number = '', exponent, suffix = ''] =
    /^([+-]?(?:\d{1,30}(?:\.\d{0,30})?|\.\d{1,30}))(?:([eE][+-]?\d{1,2})|(n|u|m|k|M|G|T|P|E|Ki|Mi|Gi|Ti|Pi|Ei))?$/.exec(
      value,
    ) ?? [];
  if (number === '') return null;
  return Number(`${number}${exponent ?? ''}`) * (MULTIPLIER_BY_SUFFIX[suffix] ?? 1);
};
