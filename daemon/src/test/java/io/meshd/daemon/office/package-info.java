/** Random stories about the policy of an office, and a model of who may reach which port. */
package io.meshd.daemon.office;
