import { canonical, type Fields } from '../../util/shape.ts';

/**
 * Returns the settings of a Traefik `services` entry with defaults filled in, without the weight and the fields that
 * identify the Service.
 */
const getLoadBalancerSettings = (entry: Fields): Fields => {
  const { name: _name, kind: _kind, namespace: _namespace, port: _port, weight: _weight, ...settings } = entry;
  return { passHostHeader: true, strategy: 'wrr', ...settings };
};

/**
 * Traefik names a Service's load balancer after the port as it is written, so a port number and its name count as
 * different ports.
 */
export const isSamePort = (a: Fields, b: Fields): boolean => String(a['port'] ?? '') === String(b['port'] ?? '');

/** Lists up to five load balancer settings that differ between two Traefik entries for the same Service. */
export const differingSettings = (a: Fields, b: Fields): readonly string[] => {
  const [settingsA, settingsB] = [getLoadBalancerSettings(a), getLoadBalancerSettings(b)];
  return [...new Set([...Object.keys(settingsA), ...Object.keys(settingsB)])]
    .filter((key) => canonical(settingsA[key] ?? null) !== canonical(settingsB[key] ?? null))
    .slice(0, 5);
};

/** The advice for two Traefik entries that share one Service's load balancer but have different settings. */
export const APART = 'Use the same settings in both, or reference the port by number in one and by name in the other.';
