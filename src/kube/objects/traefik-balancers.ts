import { canonical, type Fields } from '../../util/shape.ts';

/** An entry of a list of services without what says which Service it is, and with the defaults written out. */
const settingsOf = (entry: Fields): Fields => {
  const { name: _name, kind: _kind, namespace: _namespace, port: _port, weight: _weight, ...settings } = entry;
  return { passHostHeader: true, strategy: 'wrr', ...settings };
};

/** Traefik names the balancer of a Service after its port as the entry has it: by number, or by name. */
export const isSamePort = (one: Fields, other: Fields): boolean =>
  String(one['port'] ?? '') === String(other['port'] ?? '');

/** Settings by which two entries for the same Service would make different balancers. */
export const differingSettings = (one: Fields, other: Fields): readonly string[] => {
  const [first, second] = [settingsOf(one), settingsOf(other)];
  return [...new Set([...Object.keys(first), ...Object.keys(second)])]
    .filter((key) => canonical(first[key] ?? null) !== canonical(second[key] ?? null))
    .slice(0, 5);
};

/** What keeps two balancers of one Service apart. */
export const APART = 'Use the same settings in both, or reference the port by number in one and by name in the other.';
