// The token that the page sends to nodes if the cluster requires one. The token is kept only while the tab is open.

import { byId, setText } from './dom.js';

const place = 'keva-token';
const status = { unauthenticated: 401, forbidden: 403 };

let sentence = null;
let isAnonymous = false; // whether the page goes on without a token, because requests without one have some rights
let onChange = () => {};

/** The error message with which a node denied the page access to the cluster; null if no node has. */
export function refusal() {
  return sentence;
}

export const hasToken = () => sessionStorage.getItem(place) !== null;

/** Whether the user has entered a token, or has chosen to go on without one. */
export const isSignedIn = () => hasToken() || isAnonymous;

/** Adds the token to the options of a request. */
export function authorized(options = {}) {
  const token = sessionStorage.getItem(place);
  return token === null ? options : { ...options, headers: { ...options.headers, Authorization: `Bearer ${token}` } };
}

/**
 * Call this for each refused request. Without a valid token, the page asks the user to sign in.
 * @param answer the node's response body. It names the missing right if requests without a token have other rights
 * @param options the options of the refused request: the user may have signed in since it was sent
 */
export function noteRefusal(response, { error, right }, options) {
  const sent = options.headers?.Authorization;
  if (response.status === status.forbidden) {
    sentence = error;
  } else if (response.status === status.unauthenticated && sent === authorized().headers?.Authorization) {
    if (isAnonymous) {
      sentence = error;
      return;
    }

    byId('sign-in-skip').hidden = right === undefined;
    if (sent !== undefined || !byId('sign-in').open) {
      signOut(sent === undefined ? '' : error);
    }
  }
}

/** @param changed called when somebody has signed in or out */
export function openAccess(changed) {
  onChange = changed;
  showButton();
  byId('sign-out').addEventListener('click', () => {
    byId('sign-in-skip').hidden = false; // until a node says that requests without a token have no rights at all
    signOut('');
  });
  byId('sign-in').addEventListener('cancel', (event) => event.preventDefault());
  byId('sign-in-form').addEventListener('submit', () => {
    sessionStorage.setItem(place, byId('sign-in-token').value.trim());
    byId('sign-in-token').value = '';
    enter(false);
  });
  byId('sign-in-skip').addEventListener('click', () => {
    byId('sign-in').close();
    enter(true);
  });
}

function enter(withoutToken) {
  isAnonymous = withoutToken;
  sentence = null;
  showButton();
  onChange();
}

function showButton() {
  byId('sign-out').hidden = !hasToken() && !isAnonymous;
  setText(byId('sign-out'), hasToken() ? 'Sign out' : 'Sign in');
}

function signOut(note) {
  sessionStorage.removeItem(place);
  sentence = 'The cluster asks for a token.';
  isAnonymous = false;
  showButton();
  setText(byId('sign-in-note'), note);
  if (!byId('sign-in').open) {
    byId('sign-in').showModal();
    onChange();
  }
}
