import { asArray, isRecord, toCanonicalJson } from '../util/shape.ts';

/**
 * Lists the field paths at which two values differ, such as `spec.containers[app].env[LEVEL].value`. List elements are
 * identified by name if all have a unique one, and otherwise by index. Values are left out because they may be secrets.
 */
export const listChangedPaths = (before: unknown, after: unknown, path: string): readonly string[] => {
  if (toCanonicalJson(before) === toCanonicalJson(after)) return [];
  if (isRecord(before) && isRecord(after)) {
    const names = [...new Set([...Object.keys(before), ...Object.keys(after)])].sort();
    return names.flatMap((name) => listChangedPaths(before[name], after[name], appendKeyToPath(path, name)));
  }
  const [oldItems, newItems] = [asArray(before), asArray(after)];
  if (!Array.isArray(before) || !Array.isArray(after)) return [path];
  const [oldNames, newNames] = [listUniqueElementNames(oldItems), listUniqueElementNames(newItems)];
  if (oldNames !== null && newNames !== null) {
    const paths = [...new Set([...oldNames, ...newNames])].flatMap((name) =>
      listChangedPaths(oldItems[oldNames.indexOf(name)], newItems[newNames.indexOf(name)], `${path}[${name}]`),
    );
    // If no element differs, the list was only reordered, so the list itself is reported.
    return paths.length === 0 ? [path] : paths;
  }
  return oldItems.length === newItems.length
    ? oldItems.flatMap((oldItem, index) => listChangedPaths(oldItem, newItems[index], `${path}[${index}]`))
    : [path];
};

export const appendKeyToPath = (path: string, name: string): string =>
  /[./[\]]/.test(name) ? `${path}[${name}]` : `${path}.${name}`;

/** Returns the `name` of each list element, or null unless every element has a unique name. */
const listUniqueElementNames = (list: readonly unknown[]): readonly string[] | null => {
  const names = list.map((element) =>
    isRecord(element) && typeof element['name'] === 'string' ? element['name'] : null,
  );
  const presentNames = names.filter((name) => name !== null);
  return presentNames.length === list.length && new Set(presentNames).size === list.length ? presentNames : null;
};
