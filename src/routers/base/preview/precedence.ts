import { canonical, type Fields, fieldsOf, listOf } from '../../../util/shape.ts';

const EVERYTHING = { type: 'PathPrefix', value: '/' };

export const matchesIn = (rules: readonly Fields[]): readonly Fields[] =>
  rules.flatMap(({ matches }) => (listOf(matches).length === 0 ? [{}] : listOf(matches).map(fieldsOf)));

const countIn = (match: Fields, list: 'headers' | 'queryParams'): number => listOf(match[list]).length;

/**
 * Whether a match comes before a user's own, and would not come before its copy with one header more. The order is that of the
 * Gateway API: path, method, number of headers, number of query parameters, and then the older route.
 * https://gateway-api.sigs.k8s.io/reference/spec/#httprouterule
 */
export const wouldLose = (match: Fields, own: Fields, winsTies: boolean): boolean => {
  const placeOf = ({ path, method }: Fields): string => canonical([path ?? EVERYTHING, method ?? null]);
  const headers = countIn(match, 'headers') - countIn(own, 'headers');
  const parameters = countIn(match, 'queryParams') - countIn(own, 'queryParams');
  const isBefore = headers > 0 || (headers === 0 && parameters > 0);
  const staysBefore = headers > 1 || (headers === 1 && (parameters > 0 || (parameters === 0 && winsTies)));
  return placeOf(match) === placeOf(own) && isBefore && !staysBefore;
};

export const LOSES = 'a rule that leads elsewhere asks for as much, and would lose the requests that meet both';
