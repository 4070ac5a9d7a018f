// SPDX-License-Identifier: Apache-2.0
// Tells whether the viewer may take an action, so that the pages offer no button that the server would refuse.

import {session} from './session.js';

/** One or more permissions, and their resource. Without a resource, any one will do. @typedef {[string | string[], string?]} Need */

/** As in src/access/resource_pattern.h. @param {string} pattern @param {string} resource */
function covers(pattern, resource) {
  const parts = pattern.split('*').map((part) => part.replace(/[^\w/]/g, '\\$&'));
  return new RegExp(`^${parts.join('[^/]*')}(/|$)`).test(resource);
}

/** @param {Need} need @returns {boolean} */
export function may([permission, resource]) {
  if (Array.isArray(permission)) return permission.every((each) => may([each, resource]));
  const {viewer} = session;
  if (!viewer?.grants) return true;
  // A stored policy can grant more in Google's APIs, and `whoami` does not list those policies.
  if (viewer.iam_policies && !permission.startsWith('sluice.')) return true;
  return viewer.grants.some(
    (grant) => grant.permissions.includes(permission) && grant.resources.some((each) => !resource || covers(each, resource)),
  );
}
