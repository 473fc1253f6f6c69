package dev.quorate.manager.simulation;

import dev.quorate.manager.spec.value.EtcdVersion;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;

/// Deliberate mutations of the etcd model. The recordings of real etcd must detect each one.
enum RuleMutation {
    ADDS_WITH_ONE_VOTER_TOO_FEW {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                int connectedToAdd(int voters) {
                    return super.connectedToAdd(voters) - 1;
                }
            };
        }
    },
    USES_ADD_RULE_OF_WRONG_VERSION {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                int connectedToAdd(int voters) {
                    var needed = voters == 1 ? 1 : quorum(voters + 1);
                    return version.addsLearnerWithAVoterDown() ? voters : needed;
                }
            };
        }
    },
    IGNORES_HEALTH_INTERVAL {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                Duration healthyFor() {
                    return Duration.ZERO;
                }
            };
        }
    },
    IGNORES_UNSTARTED_VOTERS {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                int startedToAdd(int voters, int started) {
                    return 0;
                }
            };
        }
    },
    REMOVES_WITH_ONE_VOTER_TOO_FEW {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                int connectedToRemove(int voters) {
                    return super.connectedToRemove(voters) - 1;
                }
            };
        }
    },
    REMOVAL_NEEDS_ONE_VOTER_TOO_MANY {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                int connectedToRemove(int voters) {
                    return super.connectedToRemove(voters) + 1;
                }
            };
        }
    },
    ALLOWS_UNLIMITED_LEARNERS {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                int learnersMax() {
                    return Integer.MAX_VALUE;
                }
            };
        }
    },
    CHECKS_LEARNERS_LIKE_VOTERS {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                boolean removesLearnersAlways() {
                    return false;
                }
            };
        }
    },
    PROMOTES_UNREADY_LEARNER {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                double ready() {
                    return 0;
                }
            };
        }
    },
    CHECKS_LEARNER_EXISTS_IN_EVERY_VERSION {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                boolean checksLearnerExists() {
                    return true;
                }
            };
        }
    },
    ALLOWS_SECOND_BOOTSTRAP {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                boolean alreadyBootstrapped(Peer known) {
                    return false;
                }
            };
        }
    },
    JOINS_WITH_A_SHORT_LIST {
        @Override
        ReconfigurationRules of(EtcdVersion version) {
            return new ReconfigurationRules(version) {
                @Override
                boolean sameMembers(Collection<String> listed, Set<String> given) {
                    return listed.containsAll(given);
                }
            };
        }
    };

    abstract ReconfigurationRules of(EtcdVersion version);
}
