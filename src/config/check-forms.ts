import type { Entry, MapTree, ScalarTree } from './text/tree.ts';

/** A word between two paths, or a comma that belongs to neither. */
const BETWEEN = /,?\s+|,(?=\/)|,$/;
const METHOD = /^(?:GET|HEAD)$/i;
const HEAD_AS_GET = 'a check with `HEAD` is sent as `GET`; leave the method out';
/** `:8080/healthz`, as a probe or a port that was forwarded has it. */
const WITH_PORT = /^(?:https?:\/\/localhost)?:([\w-]+)(\/.*)$/i;

const entryOf = (key: string, tree: ScalarTree, text: string): Entry => ({
  key,
  place: tree.place,
  value: { ...tree, value: text, text },
});

/** Of a command of a smoke test only the address is told what to be: its other words are no paths. */
const COMMAND = /^\s*(?:curl|wget)\s.*?(https?:\/\/[^\s"']+).*$/gm;

/** It may send or expect more than a check does, so it is never taken for one. */
const isCommand = ({ text }: ScalarTree): boolean => text.search(COMMAND) >= 0;

/** Checks that are a path alone, which may stand in lines as other inputs take them. */
export const pathsIn = (tree: ScalarTree): readonly MapTree[] =>
  tree.text
    .replace(COMMAND, '$1')
    .split(BETWEEN)
    .filter((word) => word !== '')
    .flatMap((path, index, words): readonly MapTree[] => {
      if (METHOD.test(path)) return [];
      const isHead = words[index - 1]?.toUpperCase() === 'HEAD';
      const [, port, behind] = (isCommand(tree) ? null : WITH_PORT.exec(path)) ?? [];
      const entries =
        port === undefined || behind === undefined
          ? [entryOf('path', tree, path)]
          : [entryOf('path', tree, behind), entryOf('port', tree, port)];
      return [{ kind: 'map', entries, place: tree.place, ...(isHead && { warning: HEAD_AS_GET }) }];
    });

/** The scheme of a probe becomes part of its port, as in `https:8443`. One that cannot is left for the reader to refuse. */
const probeEntries = ({ entries }: MapTree): readonly Entry[] => {
  const [scheme, port] = ['scheme', 'port'].map((name) => entries.find(({ key }) => key === name)?.value);
  const word = scheme?.kind === 'scalar' ? scheme.text.toLowerCase() : null;
  const others = entries.filter(({ key }) => key !== 'scheme');
  if (word === 'http') return others;
  if (word !== 'https' || port?.kind !== 'scalar') return entries;
  return others.map((one) => (one.key === 'port' ? entryOf('port', port, `https:${port.text}`) : one));
};

/** `httpGet: {path, port}`, the probe of a container, and `/healthz: 200`. */
export const checkMeant = (check: MapTree): MapTree => {
  const entries = check.entries.flatMap((one): readonly Entry[] => {
    const { key, value, place } = one;
    if (key === 'httpGet' && value.kind === 'map') return probeEntries(value);
    if (!key.startsWith('/') || value.kind !== 'scalar') return [one];
    return [
      { key: 'path', place, value: { ...value, value: key, text: key, place } },
      ...(value.value === null ? [] : [{ key: 'status', place, value }]),
    ];
  });
  return { ...check, entries };
};
