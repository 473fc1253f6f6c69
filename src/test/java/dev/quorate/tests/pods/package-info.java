/// Tests Quorate in pods: the Helm chart, and clusters that run as a StatefulSet.
@NullMarked
package dev.quorate.tests.pods;

import org.jspecify.annotations.NullMarked;
