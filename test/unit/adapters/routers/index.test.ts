import { describe, expect, test } from 'vitest';
import { routeKinds, routers } from '../../../../src/adapters/routers/index.ts';

describe('the router registry', () => {
  test('router names and route kind aliases are unique', () => {
    const names = routers.map(({ name }) => name);
    const aliases = routeKinds.flatMap(({ kind }) => kind.aliases);

    expect(new Set(names).size).toBe(names.length);
    expect(new Set(aliases).size).toBe(aliases.length);
    expect(aliases).toEqual(expect.arrayContaining(['httproute', 'httproutes', 'grpcroute', 'grpcroutes']));
  });

  test('every router requests the RBAC verbs get, list and patch for its route kinds', () => {
    for (const { kinds, permissions } of routers)
      for (const kind of kinds) {
        const verbs = permissions
          .filter(({ resource }) => resource === kind.plural)
          .flatMap((permission) => permission.verbs);
        expect(verbs).toEqual(expect.arrayContaining(['get', 'list', 'patch']));
      }
  });
});
