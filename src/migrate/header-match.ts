// Converts the header matchers of other tools to a value for `match` or `preview`.

import { findHeaderPatternExample, type HeaderPatternType } from '../base/model/header-pattern.ts';
import { ROUTING_NAME_PATTERN, ROUTING_VALUE_PATTERN } from '../base/model/header-routing.ts';
import { formatRegexAlternatives } from '../base/util/regex/format.ts';
import {
  escapePortableRegexText,
  IGNORE_CASE_FLAG,
  parsePortableRegex,
  type RegexNode,
} from '../base/util/regex/parse.ts';
import { RESERVED_HEADERS } from '../config/release/header-routing.ts';
import type { SourceField } from './read/field.ts';

export const SINGLE_MATCH_NOTE =
  'Users can only be selected by one cookie value, or by the value, prefix or RE2 regex of one header. Have your CDN or login service set one for the whole group.';

/**
 * Matches a regex that selects one cookie among others, in the form that Flagger's documentation uses:
 * `^(.*?;)?(type=insider)(;.*)?$`.
 */
const SINGLE_COOKIE_PATTERN = /^\^?(?:\(\.\*\??; ?[*?]?\)\?|\.\*)?\(?([\w-]+)=([\w-]+)\)?(?:\(;\.\*\)\?|\.\*)?\$?$/;

/**
 * These routers search a header for a regex, where Envoy needs a full match (ingress-nginx, balancer.lua,
 * route_to_alternative_balancer; APISIX's lua-resty-expr, lib/resty/expr/v1.lua).
 */
const SEARCHING_ROUTERS = ['nginx', 'apisix'];

interface HeaderMatcher {
  readonly exact?: string;
  readonly prefix?: string;
  readonly suffix?: string;
  readonly regex?: string;
}

export const readHeaderMatcher = (matcher: SourceField): HeaderMatcher =>
  Object.fromEntries(['exact', 'prefix', 'suffix', 'regex'].map((key) => [key, matcher.text(key)]));

export const isExactMatchInput = (input: string): boolean => !/^header \S+ (prefix|regex) /.test(input);

const formatExactMatch = (kind: 'header' | 'cookie', name: string, value: string): string | null =>
  ROUTING_NAME_PATTERN.test(name) && ROUTING_VALUE_PATTERN.test(value) ? `${kind} ${name}=${value}` : null;

const formatPatternMatch = (name: string, type: HeaderPatternType, text: string): string | null =>
  ROUTING_NAME_PATTERN.test(name) && text === text.trim() && findHeaderPatternExample({ type, text }).ok
    ? `header ${name} ${type} ${text}`
    : null;

/** Adds `.*` to each end of an alternative that has no anchor, so that a full match finds what a search did. */
const convertSearchToFullMatch = (source: string): string => {
  const regex = parsePortableRegex(source);
  if (!regex.ok) return source;
  const getPadding = (node: RegexNode | undefined, anchor: string): string =>
    node !== undefined && [anchor, '.*'].includes(formatRegexAlternatives([[node]])) ? '' : '.*';
  const alternatives = regex.value.alternatives.map(
    (nodes) => `${getPadding(nodes[0], '^')}${formatRegexAlternatives([nodes])}${getPadding(nodes.at(-1), '$')}`,
  );
  return `${regex.value.ignoresCase ? IGNORE_CASE_FLAG : ''}${alternatives.join('|')}`;
};

/** Builds a regex for the whole header value. Returns '' if the matcher is empty. */
const convertMatcherToRegex = ({ exact, prefix, suffix, regex }: HeaderMatcher, router: string): string => {
  if (exact) return escapePortableRegexText(exact);
  if (regex) return SEARCHING_ROUTERS.includes(router) ? convertSearchToFullMatch(regex) : regex;
  const literal = escapePortableRegexText(prefix || suffix || '');
  if (literal === '') return '';
  // Flagger writes both a prefix and a suffix as Contour's `contains` (flagger 15bd6ad5, pkg/router/contour.go).
  if (router === 'contour') return `.*${literal}.*`;
  return prefix ? `${literal}.*` : `.*${literal}`;
};

const convertCookieMatcher = (matcher: HeaderMatcher, router: string): string | null => {
  const [, name, value = ''] = SINGLE_COOKIE_PATTERN.exec(matcher.exact || matcher.regex || '') ?? [];
  if (name !== undefined) return formatExactMatch('cookie', name, value);
  if (!matcher.exact) return formatPatternMatch('cookie', 'regex', convertMatcherToRegex(matcher, router));
  // For ingress-nginx, `exact` is the cookie's name (flagger 1.44.0, pkg/router/ingress.go). For other routers, `exact`
  // is the whole Cookie header.
  return router === 'nginx' ? formatExactMatch('cookie', matcher.exact, 'always') : null;
};

/** Returns null if the input would be rejected. `router` is the other tool's name for the router that it configured. */
export const toMatchInput = (header: string, matcher: HeaderMatcher, router: string): string | null => {
  if (RESERVED_HEADERS.includes(header.toLowerCase())) return null;
  if (header.toLowerCase() === 'cookie') return convertCookieMatcher(matcher, router);
  // An ALB reads `*` in an exact value as a wildcard, and the `alb` router takes no regex.
  if (router === 'alb') {
    const { exact = '', prefix = '' } = matcher;
    return (
      formatExactMatch('header', header, exact) ??
      formatPatternMatch(header, 'prefix', exact.endsWith('*') ? exact.slice(0, -1) : prefix)
    );
  }
  const regex = convertMatcherToRegex(matcher, router);
  const { prefix = '' } = matcher;
  const isPrefix = regex === `${escapePortableRegexText(prefix)}.*`;
  return (
    formatExactMatch('header', header, regex.replace(/^\^(.*)\$$/, '$1')) ??
    (isPrefix ? formatPatternMatch(header, 'prefix', prefix) : null) ??
    formatPatternMatch(header, 'regex', regex)
  );
};
