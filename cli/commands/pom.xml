<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>dev.quorate</groupId>
        <artifactId>quorate</artifactId>
        <version>0.2.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>quorate-cli-commands</artifactId>
    <name>Quorate: cli/commands</name>
    <description>The commands, their options and their output.</description>

    <dependencies>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-cli-daemon</artifactId>
            <version>${project.version}</version>
        </dependency>
        <dependency>
            <groupId>info.picocli</groupId>
            <artifactId>picocli</artifactId>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-simple</artifactId>
        </dependency>
        <!-- Lets the launcher's tests wait for background processes. -->
        <dependency>
            <groupId>org.awaitility</groupId>
            <artifactId>awaitility</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <profiles>
        <!-- The launcher builds without tests, and the test jars do not exist in such a build. -->
        <profile>
            <id>tests</id>
            <activation>
                <property>
                    <name>!maven.test.skip</name>
                </property>
            </activation>
            <dependencies>
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-certs-base</artifactId>
                    <version>${project.version}</version>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <!-- Ports for tests. -->
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-etcd-manager-core</artifactId>
                    <version>${project.version}</version>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <!-- Snapshot files for tests. -->
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-backup-core</artifactId>
                    <version>${project.version}</version>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
                <!-- A state directory and sample records for tests. -->
                <dependency>
                    <groupId>dev.quorate</groupId>
                    <artifactId>quorate-cli-services</artifactId>
                    <version>${project.version}</version>
                    <type>test-jar</type>
                    <scope>test</scope>
                </dependency>
            </dependencies>
        </profile>
    </profiles>
</project>
