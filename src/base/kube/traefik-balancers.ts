import { toCanonicalJson, type UnknownRecord } from '../util/shape.ts';

/**
 * Returns the settings of a Traefik `services` entry with defaults filled in, without the weight and the fields that
 * identify the Service.
 */
const getLoadBalancerSettings = (entry: UnknownRecord): UnknownRecord => {
  const { name: _name, kind: _kind, namespace: _namespace, port: _port, weight: _weight, ...settings } = entry;
  return { passHostHeader: true, strategy: 'wrr', ...settings };
};

/**
 * Traefik names a Service's load balancer after the port as it is written, so a port number and its name count as
 * different ports.
 */
export const isSameTraefikPort = (a: UnknownRecord, b: UnknownRecord): boolean =>
  String(a['port'] ?? '') === String(b['port'] ?? '');

/** Lists up to five load balancer settings that differ between two Traefik entries for the same Service. */
export const listDifferingBalancerSettings = (a: UnknownRecord, b: UnknownRecord): readonly string[] => {
  const [settingsA, settingsB] = [getLoadBalancerSettings(a), getLoadBalancerSettings(b)];
  return [...new Set([...Object.keys(settingsA), ...Object.keys(settingsB)])]
    .filter((key) => toCanonicalJson(settingsA[key] ?? null) !== toCanonicalJson(settingsB[key] ?? null))
    .slice(0, 5);
};

/** The advice for two Traefik entries that share one Service's load balancer but have different settings. */
export const BALANCER_CONFLICT_ADVICE =
  'Use the same settings in both, or reference the port by number in one and by name in the other.';
