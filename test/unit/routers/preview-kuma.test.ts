import { describe, expect, test } from 'vitest';
import { kumaRouter } from '../../../src/routers/kuma.ts';
import { objectAt } from '../../conformance/world.ts';
import { meshHttpRoute } from '../../e2e/schemas/kuma.ts';
import { schemaFaults } from './faults.ts';
import { byLabels, byName, byTag, meshRoute, routeOf, ruleOf, toOf } from './kuma-routes.ts';
import { COOKIE, HEADER, openedWorld, PATTERN, refusalOf } from './preview-opening.ts';

const ref = meshRoute();
const path = (value: string) => ({ path: { type: 'PathPrefix', value } });
const asked = { type: 'Exact', name: 'x-canary', value: 'always' };

describe('a policy beside a MeshHTTPRoute', () => {
  test('has every rule that leads to the Service with one header more, and none of another destination', () => {
    const labels = { 'kuma.io/mesh': 'default', 'kuma.io/display-name': 'checkout', team: 'shop' };
    const rest = ruleOf([byLabels('checkout', { weight: 7 }), byName('legacy', { weight: 1 })]);
    const to = [
      toOf([ruleOf([byName('search')])], 'search'),
      toOf([ruleOf([byName('checkout')], '/pay'), ruleOf([byName('search')], '/search'), rest]),
      toOf([ruleOf([byTag('checkout')])], 'shop'),
    ];

    const world = openedWorld({ router: kumaRouter, ref, object: routeOf(to, ref, { labels }), cohort: HEADER });

    const made = objectAt(world, { ...ref, name: 'preview-checkout' });
    const { weight: _weight, ...preview } = byLabels('preview-checkout');
    expect(made['spec']).toEqual({
      targetRef: { kind: 'Mesh' },
      to: [
        toOf([
          { ...ruleOf([byName('preview-checkout')]), matches: [{ ...path('/pay'), headers: [asked] }] },
          { ...ruleOf([preview]), matches: [{ ...path('/'), headers: [asked] }] },
        ]),
        toOf([{ ...ruleOf([byTag('preview-checkout')]), matches: [{ ...path('/'), headers: [asked] }] }], 'shop'),
      ],
    });
    expect(made.metadata.labels).toMatchObject({ 'kuma.io/mesh': 'default', team: 'shop' });
    expect(made.metadata.labels).not.toHaveProperty(['kuma.io/display-name']);
    expect(schemaFaults(meshHttpRoute)(made)).toEqual([]);
  });

  test('asks for a cookie by an expression', () => {
    const object = routeOf([toOf([ruleOf([byName('checkout')])])]);

    const world = openedWorld({ router: kumaRouter, ref, object, cohort: COOKIE });

    const cookie = { type: 'RegularExpression', name: 'cookie', value: PATTERN };
    expect(objectAt(world, { ...ref, name: 'preview-checkout' })['spec']).toMatchObject({
      to: [{ rules: [{ matches: [{ headers: [cookie] }] }] }],
    });
  });

  test.each([
    ['one header', { headers: [{ name: 'x-team', value: 'pay' }] }, true],
    ['two headers', { headers: [asked, { name: 'x-team', value: 'pay' }] }, false],
    ['a longer path', { ...path('/pay'), headers: [asked] }, false],
    ['a method', { method: 'PUT', headers: [asked] }, false],
  ])('looks at a rule that leads elsewhere and asks for %s', (_name, match, isRefused) => {
    const other = { ...ruleOf([byName('pay')]), matches: [{ ...path('/'), ...match }] };
    const object = routeOf([toOf([other, ruleOf([byName('checkout')])])]);

    const text = refusalOf({ router: kumaRouter, ref, object, cohort: HEADER });

    if (isRefused) expect(text).toMatch(/preview-route-unsupported/);
    else expect(text).toBe('');
  });
});
