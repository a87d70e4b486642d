/** Random stories about trust, a model that says how each must end, and simulated hosts that play them. */
package io.meshd.trust.story;
