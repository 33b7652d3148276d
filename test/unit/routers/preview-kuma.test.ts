import { describe, expect, test } from 'vitest';
import { kumaRouter } from '../../../src/routers/kuma.ts';
import { objectAt } from '../../conformance/world.ts';
import { meshHttpRoute } from '../../e2e/schemas/kuma.ts';
import { schemaFaults } from './faults.ts';
import { byLabels, byName, byTag, meshRoute, routeOf, ruleOf, toOf } from './kuma-routes.ts';
import { COOKIE, HEADER, openedWorld, PATTERN, refusalOf } from './preview-opening.ts';

const ref = meshRoute();
const buildPathMatch = (value: string) => ({ path: { type: 'PathPrefix', value } });
const previewHeader = { type: 'Exact', name: 'x-canary', value: 'always' };

describe("the preview's MeshHTTPRoute", () => {
  test('copies only the rules that route to stable, and adds the preview header to them', () => {
    const labels = { 'kuma.io/mesh': 'default', 'kuma.io/display-name': 'checkout', team: 'shop' };
    const rest = ruleOf([byLabels('checkout', { weight: 7 }), byName('legacy', { weight: 1 })]);
    const to = [
      toOf([ruleOf([byName('search')])], 'search'),
      toOf([ruleOf([byName('checkout')], '/pay'), ruleOf([byName('search')], '/search'), rest]),
      toOf([ruleOf([byTag('checkout')])], 'shop'),
    ];

    const snapshot = openedWorld({ router: kumaRouter, ref, object: routeOf(to, ref, { labels }), cohort: HEADER });

    const previewRoute = objectAt(snapshot, { ...ref, name: 'preview-checkout' });
    const { weight: _weight, ...preview } = byLabels('preview-checkout');
    expect(previewRoute['spec']).toEqual({
      targetRef: { kind: 'Mesh' },
      to: [
        toOf([
          {
            ...ruleOf([byName('preview-checkout')]),
            matches: [{ ...buildPathMatch('/pay'), headers: [previewHeader] }],
          },
          { ...ruleOf([preview]), matches: [{ ...buildPathMatch('/'), headers: [previewHeader] }] },
        ]),
        toOf(
          [{ ...ruleOf([byTag('preview-checkout')]), matches: [{ ...buildPathMatch('/'), headers: [previewHeader] }] }],
          'shop',
        ),
      ],
    });
    expect(previewRoute.metadata.labels).toMatchObject({ 'kuma.io/mesh': 'default', team: 'shop' });
    expect(previewRoute.metadata.labels).not.toHaveProperty(['kuma.io/display-name']);
    expect(schemaFaults(meshHttpRoute)(previewRoute)).toEqual([]);
  });

  test('matches the preview cookie with a RegularExpression header', () => {
    const object = routeOf([toOf([ruleOf([byName('checkout')])])]);

    const snapshot = openedWorld({ router: kumaRouter, ref, object, cohort: COOKIE });

    const cookie = { type: 'RegularExpression', name: 'cookie', value: PATTERN };
    expect(objectAt(snapshot, { ...ref, name: 'preview-checkout' })['spec']).toMatchObject({
      to: [{ rules: [{ matches: [{ headers: [cookie] }] }] }],
    });
  });

  test.each([
    ['one header', { headers: [{ name: 'x-team', value: 'pay' }] }, true],
    ['two headers', { headers: [previewHeader, { name: 'x-team', value: 'pay' }] }, false],
    ['a longer path', { ...buildPathMatch('/pay'), headers: [previewHeader] }, false],
    ['a method', { method: 'PUT', headers: [previewHeader] }, false],
  ])(
    "rejects a preview only if it would take requests from another Service's rule: a rule with %s",
    (_name, match, isRefused) => {
      const other = { ...ruleOf([byName('pay')]), matches: [{ ...buildPathMatch('/'), ...match }] };
      const object = routeOf([toOf([other, ruleOf([byName('checkout')])])]);

      const errors = refusalOf({ router: kumaRouter, ref, object, cohort: HEADER });

      if (isRefused) expect(errors).toMatch(/preview-route-unsupported/);
      else expect(errors).toBe('');
    },
  );
});
